package dir

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// place is one directory, kept open for one operation, because otherwise every step would look up
// the path again. It is not kept open any longer, because someone may replace the directory by hand
// at any time.
//
// The names in a place are single segments, and symlinks are not followed. os.Root would also
// ensure that, but with five more system calls per file, and a second descriptor besides that of
// the directory that is locked and fsynced.
type place struct {
	s    *Store
	dir  string
	file *file
}

// at opens an existing directory.
func (s *Store) at(dir string) (*place, error) {
	conn, err := s.top.SyscallConn()
	if err != nil {
		return nil, err
	}
	p := &place{s: s, dir: dir}
	closed := conn.Control(func(top uintptr) { p.file, err = descend(int(top), "", dir) }) // Control keeps top open
	return p, cmp.Or(closed, err)
}

// descend opens dir, a path below an open directory. The parameter top is the descriptor of that open directory, and
// the parameter above is its path within the store.
func descend(top int, above, dir string) (*file, error) {
	name, rest, deeper := strings.Cut(dir, "/")
	f, err := openAt(top, above, name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	// Report a symlink with an error of its own. Callers ignore ENOTDIR as a stray file, but a link may lead to a
	// state.
	if errors.Is(err, unix.ENOTDIR) && isLink(top, name) {
		err = &fs.PathError{Op: "open", Path: path.Join(above, name), Err: errLink}
	}
	if err != nil || !deeper {
		return f, err
	}
	defer f.Close()
	return descend(f.fd, path.Join(above, name), rest)
}

// errLink is returned for a directory that is a symlink.
var errLink = errors.New("is a symbolic link, which the store does not follow: use a bind mount, or move the directory here")

func isLink(dir int, name string) bool {
	var info unix.Stat_t
	err := unix.Fstatat(dir, name, &info, unix.AT_SYMLINK_NOFOLLOW)
	return err == nil && info.Mode&unix.S_IFMT == unix.S_IFLNK
}

// Close closes the directory, which also releases its flock.
func (p *place) Close() error { return p.file.Close() }

// make opens a directory, and creates it if needed. It tries twice, because this process may
// remember a directory that someone has removed since, or whose parent is gone.
func (s *Store) make(dir string) (*place, error) {
	p, err := s.makeOnce(dir)
	if errors.Is(err, fs.ErrNotExist) {
		s.forget(dir)
		return s.makeOnce(dir)
	}
	return p, err
}

func (s *Store) makeOnce(dir string) (*place, error) {
	if err := s.makeDir(dir); err != nil {
		return nil, err
	}
	return s.at(dir)
}

// makeDir creates dir and its parents durably. It does so once per process even for existing
// directories, because one may have been created by a process that died before the fsync.
func (s *Store) makeDir(dir string) error {
	if dir == "." {
		return nil
	}
	if _, ok := s.known.Load(dir); ok {
		return nil
	}
	parent := path.Dir(dir)
	if err := s.makeDir(parent); err != nil {
		return err
	}
	err := s.step("mkdir", dir, func() error { return s.root.Mkdir(dir, 0o700) })
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	p, err := s.at(parent)
	if err != nil {
		return err
	}
	defer p.Close()
	if err := p.sync(); err != nil {
		return err
	}
	s.known.Store(dir, nil)
	return nil
}

func (s *Store) forget(dir string) {
	for ; dir != "."; dir = path.Dir(dir) {
		s.known.Delete(dir)
	}
}

// sync makes the names in the directory durable.
func (p *place) sync() error { return p.s.step("fsync directory", p.dir, p.file.sync) }

// step calls do, which is one step of writing the file named record, such as a rename. A test can make the step with
// this name fail instead, to simulate a fault of the disk at that point.
func (p *place) step(name, record string, do func() error) error {
	if p.s.fault == nil { // only the fault hook needs the key, so do not build it
		return do()
	}
	return p.s.step(name, p.key(record), do)
}

func (p *place) key(name string) string { return path.Join(p.dir, name) }

func (p *place) open(name string, flag int, mode fs.FileMode) (*file, error) {
	return openAt(p.file.fd, p.dir, name, flag, mode)
}

func (p *place) do(op, name string, call func() error) error { return retry(op, p.dir, name, call) }

// read returns the contents of a file that nobody is writing to, see file.all.
func (p *place) read(name string, memory []byte) ([]byte, error) {
	f, err := p.open(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.all(memory)
}

func (p *place) rename(from, to string) error {
	return p.do("rename", from, func() error { return unix.Renameat(p.file.fd, from, p.file.fd, to) })
}

func (p *place) link(from, to string) error {
	return p.do("link", from, func() error { return unix.Linkat(p.file.fd, from, p.file.fd, to, 0) })
}

func (p *place) remove(name string) error {
	return p.do("remove", name, func() error { return unix.Unlinkat(p.file.fd, name, 0) })
}

func (p *place) stat(name string) (info unix.Stat_t, err error) {
	err = p.do("stat", name, func() error { return unix.Fstatat(p.file.fd, name, &info, unix.AT_SYMLINK_NOFOLLOW) })
	return info, err
}

// has reports whether name in this directory still refers to the open file f.
func (p *place) has(name string, f *file) (bool, error) {
	now, err := p.stat(name)
	opened, errOpened := f.stat()
	return now.Dev == opened.Dev && now.Ino == opened.Ino, cmp.Or(err, errOpened)
}

// readOnly makes a file read-only.
func (p *place) readOnly(name string) error {
	info, err := p.stat(name)
	if err != nil || info.Mode&0o777 == 0o400 {
		return err
	}
	return p.do("chmod", name, func() error { return unix.Fchmodat(p.file.fd, name, 0o400, 0) })
}
