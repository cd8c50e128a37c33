//go:build privileged

package journal

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAnswerOfRootKeepsTheOwner(t *testing.T) {
	const runner = 65532
	path := filepath.Join(t.TempDir(), "journal")
	version, err := File(path).Swap(t.Context(), "", []byte("question"))
	if err == nil {
		err = os.Chown(path, runner, runner)
	}
	if err == nil {
		_, err = File(path).Swap(t.Context(), version, []byte("answer"))
	}
	var info syscall.Stat_t
	if err != nil || syscall.Stat(path, &info) != nil || info.Uid != runner {
		t.Errorf("the journal belongs to %d: %v", info.Uid, err)
	}
}
