package dir

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"

	"golang.org/x/sys/unix"
)

// file is an open file or directory, with just the parts of os.File that a store needs. For each
// file it opens, os.File makes two more system calls: it asks the kernel for the descriptor's
// flags, and offers it to a poller that does not take files.
type file struct {
	fd        int
	dir, name string // for error messages
}

// openAt opens the file name in a directory, without following symlinks. The first parameter is the directory's
// descriptor, and dir is its path within the store.
func openAt(at int, dir, name string, flag int, mode fs.FileMode) (*file, error) {
	f := &file{dir: dir, name: name}
	err := f.do("open", func() (err error) {
		f.fd, err = unix.Openat(at, name, flag|unix.O_NOFOLLOW|unix.O_CLOEXEC, uint32(mode.Perm()))
		return err
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (f *file) do(op string, call func() error) error { return retry(op, f.dir, f.name, call) }

// retry repeats a system call for a file as long as signals interrupt it.
func retry(op, dir, name string, call func() error) error {
	for {
		switch err := call(); {
		case err == nil:
			return nil
		case !errors.Is(err, unix.EINTR):
			return &fs.PathError{Op: op, Path: path.Join(dir, name), Err: err}
		}
	}
}

func (f *file) stat() (info unix.Stat_t, err error) {
	err = f.do("stat", func() error { return unix.Fstat(f.fd, &info) })
	return info, err
}

// ReadAt implements io.ReaderAt.
func (f *file) ReadAt(b []byte, at int64) (done int, err error) {
	for done < len(b) && err == nil {
		n := 0
		err = f.do("read", func() (err error) {
			n, err = unix.Pread(f.fd, b[done:], at+int64(done))
			return err
		})
		if done += max(n, 0); n == 0 && err == nil {
			err = io.EOF
		}
	}
	return done, err
}

// all returns the contents of a file that nobody is writing to. It uses the given memory if that is
// large enough.
func (f *file) all(memory []byte) ([]byte, error) {
	info, err := f.stat()
	if err != nil {
		return nil, err
	}
	data := slices.Grow(memory[:0], int(info.Size))[:info.Size]
	_, err = f.ReadAt(data, 0)
	return data, err
}

// writeAt writes all of b, or returns an error.
func (f *file) writeAt(b []byte, at int64) error {
	for done := 0; done < len(b); {
		err := f.do("write", func() error {
			n, err := unix.Pwrite(f.fd, b[done:], at+int64(done))
			if err == nil && n == 0 {
				err = io.ErrShortWrite
			}
			done += max(n, 0)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *file) truncate(size int64) error {
	return f.do("truncate", func() error { return unix.Ftruncate(f.fd, size) })
}

func (f *file) sync() error {
	return f.do("sync", func() error { return fsync(f.fd) })
}

// Close closes the file, which also releases its flock.
func (f *file) Close() error {
	err := unix.Close(f.fd)
	if errors.Is(err, unix.EINTR) { // it is closed all the same
		return nil
	}
	return err
}
