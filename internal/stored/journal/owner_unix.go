//go:build unix

package journal

import (
	"os"
	"syscall"
)

// keepOwner gives the file next the owner of the file at path, which it is about to replace. Otherwise an answer that
// root gives, as in a container, would leave a journal that the runner's own user cannot read.
func keepOwner(next, path string) {
	if info, err := os.Stat(path); err == nil {
		owner := info.Sys().(*syscall.Stat_t)
		_ = os.Lchown(next, int(owner.Uid), int(owner.Gid)) // only root may do that, and only root needs to
	}
}
