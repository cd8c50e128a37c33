package signal

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// wantDrained checks a run that was interrupted while it created the first file.
func wantDrained(t *testing.T, f *harness.Fixture, o harness.Outcome) {
	t.Helper()
	harness.WantInterrupted(t, o, "apply")
	if n := strings.Count(o.Stdout, "Interrupt received."); n != 1 || strings.Contains(o.Stdout, "Two interrupts received") {
		t.Errorf("the runtime saw %d interrupts, want 1\n%s", n, o)
	}
	if s := o.Result.Steps[len(o.Result.Steps)-1]; s.Exit != 1 || s.Signal != "" {
		t.Errorf("last step = %+v, want the runtime's own end", s)
	}
	f.WantState(t, "probe_file.first")
	harness.WantFile(t, f.Files+"/first", "one")
	harness.WantGone(t, f.Files+"/second")
	harness.WantFree(t, f, o)
	harness.WantInFlight(t, o)
}
