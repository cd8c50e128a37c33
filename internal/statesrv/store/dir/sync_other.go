//go:build !darwin

package dir

import "golang.org/x/sys/unix"

func fsync(fd int) error { return unix.Fsync(fd) }
