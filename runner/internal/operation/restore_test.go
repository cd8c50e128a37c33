package operation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestUnsoundBackupIsNotPrepared(t *testing.T) {
	for backup, why := range map[string]string{
		`{}`:                              "version 4",
		`{"version": 4, "resources": []}`: "without a lineage",
		`{"version": 4, "lineage": "l", "resources": []}`: "without managed resources",
	} {
		chunks := t.TempDir()
		must(t, os.WriteFile(filepath.Join(chunks, "0"), tfstate.Compress([]byte(backup)), 0o600))
		if err := PrepareRestore(chunks, 1, 1, newSmallStack(t).dir); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v, want %q", backup, err, why)
		}
	}
}

func TestRestoreThatLeavesNoResourcesFails(t *testing.T) {
	s := newSmallStack(t)
	s.adjust = func(o *Operation) { o.RestoreResources = 1 }
	s.run(naming.Restore, result.ExitPerson, "has no managed resources")
}
