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

// A pod has no file that outlives it, so its debug log goes to the container's log. No line may pass through a step's
// output, from which the result and the kept log are made.
func TestDebugLogOnStandardError(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Env = append(f.Env, "CAPTF_DEBUG_LOG=/dev/stderr", "TF_LOG=trace")
		f.Write(t, "wrong.tf", `module "gone" { source = "./gone" }`)
		o := f.Must(t, 1, "apply")
		if !strings.Contains(o.Stderr, "[INFO]") || strings.Contains(o.Stdout+o.Raw, "[INFO]") {
			t.Errorf("the debug log is not on standard error alone\n%s", o)
		}
		if !strings.Contains(o.Stderr, "--debug-log FILE") {
			t.Errorf("the warning about TF_LOG lacks the way on\n%s", o)
		}
	})
}
