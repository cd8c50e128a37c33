package filetest

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// AsNobody calls a function with the file permissions of a user who is not root, since root can read everything.
func AsNobody(look func()) {
	runtime.LockOSThread() // the file system user ID belongs to the thread
	defer runtime.UnlockOSThread()
	if own, _ := unix.SetfsuidRetUid(nobody); own == 0 {
		defer func() { _ = unix.Setfsuid(own) }()
	}
	look()
}
