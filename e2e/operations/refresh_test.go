//go:build integration

package operations

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestDriftBeforeAnOutputIsKnown has an output of a resource that does not exist yet, as after an
// apply that failed halfway. Newer versions of Terraform then fail a refresh that finds nothing.
func TestDriftBeforeAnOutputIsKnown(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		f.Must(t, 0, "apply")
		f.Write(t, "later.tf", `
resource "terraform_data" "later" {}
output "later" { value = terraform_data.later.id }
`)
		f.Must(t, 0, "refresh")
		o := f.Must(t, 0, "drift")
		if d := o.Result.Drift; !d.Detected || d.Create != 1 {
			t.Errorf("drift = %+v, want one resource to create\n%s", d, o)
		}
		harness.WantFree(t, f, o)
	})
}
