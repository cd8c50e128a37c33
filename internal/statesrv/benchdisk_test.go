//go:build linux

package statesrv_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// slowness is how much longer each fsync takes than on the machine's disk.
type slowness time.Duration

func (s slowness) wait() { time.Sleep(time.Duration(s)) }

func (s slowness) sync(f *os.File) error {
	s.wait()
	return f.Sync()
}

// records durably writes the two records of the n-th write of a state: the bytes, which are new,
// and the head, which is replaced.
type records func(state string, n int, body []byte) error

func recordsIn(path string, create, replace func(name string, data []byte) error) records {
	head := make([]byte, 8<<10)
	return func(state string, n int, body []byte) error {
		state = filepath.Join(path, state)
		if n == 0 {
			if err := os.MkdirAll(filepath.Join(state, "versions"), 0o700); err != nil {
				return err
			}
		}
		return errors.Join(create(filepath.Join(state, "versions", fmt.Sprint(n)), body),
			replace(filepath.Join(state, "head"), head))
	}
}

// onDisk writes a state that is already in memory.
func (write records) onDisk() func(client, n int) error {
	body, names := stateOf(benchBytes), rand.Text()
	return func(client, n int) error { return write(fmt.Sprint(names, client), n, body) }
}

func (s slowness) createNew(name string, data []byte) error {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o400)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, s.sync(f), f.Close()); err != nil {
		return err
	}
	return s.syncDir(filepath.Dir(name))
}

func (s slowness) replaceByRename(name string, data []byte) error {
	f, err := os.Create(name + ".tmp")
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, s.sync(f), f.Close(), os.Rename(name+".tmp", name)); err != nil {
		return err
	}
	return s.syncDir(filepath.Dir(name))
}

func (s slowness) syncDir(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(s.sync(d), d.Close())
}

func (s slowness) replaceByExchange(name string, data []byte) error {
	f, err := os.OpenFile(name+".spare", os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return errors.Join(os.WriteFile(name+".spare", data, 0o600), s.replaceByRename(name, data))
	}
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, 0)
	if err := errors.Join(err, s.sync(f), f.Close()); err != nil {
		return err
	}
	if err := unix.Renameat2(unix.AT_FDCWD, name, unix.AT_FDCWD, name+".spare", unix.RENAME_EXCHANGE); err != nil {
		return err
	}
	return s.syncDir(filepath.Dir(name))
}

// spread returns a directory whose subdirectories ext4 places far from each other, as it does at
// the top of a file system. ext4 places a file near its directory, and without a journal it looks
// at each file that was removed there in the last minutes. So files removed by one writer, or by
// the previous run, would slow down the others. The place depends on the directory's name, so each
// writer uses its own names. Other file systems do not have this flag.
func spread(b *testing.B) string {
	path := b.TempDir()
	d, err := os.Open(path)
	if err != nil {
		b.Fatal(err)
	}
	defer d.Close()
	const topDir = 0x00020000 // FS_TOPDIR_FL in linux/fs.h
	flags, err := unix.IoctlGetInt(int(d.Fd()), unix.FS_IOC_GETFLAGS)
	if err == nil {
		_ = unix.IoctlSetPointerInt(int(d.Fd()), unix.FS_IOC_SETFLAGS, flags|topDir)
	}
	return path
}
