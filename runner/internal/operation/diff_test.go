package operation

import (
	"errors"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// Without its diff, any other apply would still plan separately.
func TestAdviceOnATunnelIsOnlyForAnApplyThatIsSplitForItsDiff(t *testing.T) {
	for approval, want := range map[Approval]bool{
		{KeepDiff: true}: true, {}: false, {KeepDiff: true, GuardDeletes: true}: false, {KeepDiff: true, ExpectPlan: "p3:1"}: false,
	} {
		o := &Operation{shape: Request{Op: naming.Apply, Approval: approval}.leastShape()}
		o.Steps = &step.Runner{Hints: failure.Hints{NoDiff: "the flag"}}
		f := &failure.Error{Err: errors.New("exit 1")}
		o.adviseOnTunnel(step.Outcome{Failure: f, Output: runtime.TextOutput("dial tcp 127.0.0.1:5432: connect: connection refused")})
		if strings.Contains(f.Error(), "the flag") != want || strings.Contains(f.Tail, "the flag") != want {
			t.Errorf("%+v: %v, with the tail %q", approval, f, f.Tail)
		}
	}
}
