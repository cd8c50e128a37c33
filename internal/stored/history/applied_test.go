package history

import (
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

func TestHasApplied(t *testing.T) {
	apply, destroy := Run{Op: naming.Apply, Outcome: succeeded}, Run{Op: naming.Destroy, Outcome: succeeded}
	for name, row := range map[string]struct {
		runs []Run
		want bool
	}{
		"a drift check":      {[]Run{{Op: naming.Drift, Outcome: succeeded}}, false},
		"a refused apply":    {[]Run{{Op: naming.Apply, Outcome: failed}}, false},
		"a later failure":    {[]Run{apply, {Op: naming.Apply, Outcome: failed}}, true},
		"a destroy":          {[]Run{apply, destroy}, false},
		"a targeted destroy": {[]Run{apply, {Op: naming.Destroy, Outcome: succeeded, Targeted: true}}, true},
		"a new apply":        {[]Run{destroy, apply}, true},
	} {
		if got := (History{Runs: row.runs}).HasApplied(); got != row.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
