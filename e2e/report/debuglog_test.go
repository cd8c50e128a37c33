//go:build integration

package report

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// The debug log may contain credentials, so it must only be in its file, which nobody else may read.
func TestDebugLog(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		log := filepath.Join(f.Dir, "debug.log")
		o := f.Must(t, 0, "apply", "--debug-log", log)
		if data, err := os.ReadFile(log); err != nil || !strings.Contains(string(data), "[DEBUG]") {
			t.Errorf("the debug log has %d bytes and no debug line (%v)", len(data), err)
		}
		if info, err := os.Stat(log); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the debug log, which may hold credentials: %v, %v, want mode 0600", info, err)
		}
		if strings.Contains(o.Stdout+o.Stderr, "[DEBUG]") {
			t.Errorf("the debug log is in the output\n%s", o)
		}
	})
}
