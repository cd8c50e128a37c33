package dir

import (
	"os"
	"syscall"
)

// Foreign returns the user ID of a directory's owner, and true if this process runs as root and the
// owner is someone else. Files that root writes there belong to root, and a process of the owner
// could not read them.
func Foreign(path string) (uid uint32, yes bool) {
	info, err := os.Stat(path)
	if err != nil || os.Geteuid() != 0 {
		return 0, false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return stat.Uid, ok && stat.Uid != 0
}
