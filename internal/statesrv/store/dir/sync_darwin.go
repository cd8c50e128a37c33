package dir

import "golang.org/x/sys/unix"

// fsync waits for the disk. On macOS, fsync(2) only hands the bytes to the disk's cache.
func fsync(fd int) error {
	_, err := unix.FcntlInt(uintptr(fd), unix.F_FULLFSYNC, 0)
	return err
}
