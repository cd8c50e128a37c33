package review

import (
	"os"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestRecordUnsaved leaves the results of a check that may not write, and of one that misses an object.
func TestRecordUnsaved(t *testing.T) {
	fixtures := os.Getenv("FIXTURES")
	f, faults := harness.Faulty(t, tools.Default(t, "tofu").Runtime)
	f.Write(t, "main.tf", probeHead+undeletable)
	f.Must(t, 0, "apply")
	f.Env = append(f.Env, "ZONE=south")
	faults.Harms(harness.When(harness.WritesState, harness.Denied))
	harness.Overwrite(t, fixtures+"/results/save-refused-0.json", wantReadOnly(t, f).Raw)
	faults.Harms(nil)
	harness.Remove(t, f.Files+"/old")
	harness.Overwrite(t, fixtures+"/results/save-skipped-0.json", wantNoSave(t, f, "probe_file.a").Raw)
}
