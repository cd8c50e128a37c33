package recovery

import (
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/journal"
)

// The search for a replacement takes its old object out of the state, whose delete may never have been sent.
func TestUnseenReplacementIsSoughtOnlyIfTheReceiptMustBeItsOwn(t *testing.T) {
	for name, tt := range map[string]struct {
		kind   string
		others []journal.Entry
		want   bool
	}{
		"its own":                {kind: "aws_instance", want: true},
		"perhaps another's":      {kind: "aws_instance", others: []journal.Entry{{Address: "aws_instance.b", Status: journal.Started}}},
		"perhaps from an update": {kind: "aws_iam_role_policy"},
	} {
		at := tt.kind + ".a"
		replacement := journal.Entry{Address: at, Status: journal.Planned, Replaces: true, OldID: "old", DeletesFirst: true}
		j := journal.Journal{Runs: []journal.Run{
			{ID: "earlier", Entries: []journal.Entry{{Address: at, Status: journal.Unknown}}},
			{ID: "killed", Busy: true, Entries: append(tt.others, replacement), Receipts: []journal.Receipt{{Provider: "aws", Type: tt.kind}}},
		}}
		found := triage(j, tfstate.File{Instances: map[string][]tfstate.Instance{at: {{ID: "old"}}}})
		if got := slices.ContainsFunc(found, func(f finding) bool { return f.address == at && f.is(sought) }); got != tt.want {
			t.Errorf("%s: sought: %t", name, got)
		}
	}
}
