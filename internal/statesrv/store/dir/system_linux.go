package dir

import (
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

// exchange atomically exchanges the names of two files in the directory. It is not retried after an
// interruption, because a second exchange would undo the first.
func (p *place) exchange(a, b string) error {
	err := unix.Renameat2(p.file.fd, a, p.file.fd, b, unix.RENAME_EXCHANGE)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, unix.EINVAL), errors.Is(err, unix.ENOSYS):
		return errNoExchange
	}
	return &fs.PathError{Op: "exchange", Path: p.key(b), Err: err}
}

// allocate reserves disk space for size bytes without changing the file's length. It does nothing
// if the disk is full or the file system does not support that.
func (f *file) allocate(size int64) {
	_ = f.do("allocate", func() error { return unix.Fallocate(f.fd, unix.FALLOC_FL_KEEP_SIZE, 0, size) })
}
