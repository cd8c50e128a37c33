package operation

import (
	"io"
	"testing"
	"time"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/runner/naming"
)

func TestStackThatHasNotAppliedMayOnlyAdd(t *testing.T) {
	change := func(actions ...tfjson.Action) tfjson.ResourceChange {
		return tfjson.ResourceChange{Address: "a.b", Mode: tfjson.ManagedResourceMode, Change: &tfjson.Change{Actions: actions}}
	}
	moved, imported := change("no-op"), change("update")
	moved.PreviousAddress = "a.old"
	imported.Change.Importing = &tfjson.Importing{ID: "1"}
	for name, row := range map[string]struct {
		change    tfjson.ResourceChange
		vary      func(*Operation)
		isBlocked bool
	}{
		"an update":       {change: change("update"), isBlocked: true},
		"a replacement":   {change: change("delete", "create"), isBlocked: true},
		"a forget":        {change: change("forget"), isBlocked: true},
		"a move":          {change: moved, isBlocked: true},
		"a create":        {change: change("create")},
		"an import":       {change: imported},
		"a plan":          {change: change("update"), vary: func(o *Operation) { o.Op = naming.Plan }},
		"a hash":          {change: change("update"), vary: func(o *Operation) { o.Approval.ExpectPlan = "p3:a" }},
		"a question":      {change: change("update"), vary: func(o *Operation) { o.Approval.Await = time.Minute }},
		"no launch":       {change: change("update"), vary: func(o *Operation) { o.Handover = nil }},
		"its later apply": {change: change("update"), vary: func(o *Operation) { o.Found.StateMayBeForeign = false }},
	} {
		o := newSmallStack(t).wire(naming.Apply, io.Discard)
		o.Found.StateMayBeForeign, o.Handover = true, struct{ HandoverStore }{}
		if row.vary != nil {
			row.vary(o)
		}
		all, err := o.judge(t.Context(), &madePlan{hasChanges: true, shown: &tfjson.Plan{ResourceChanges: []*tfjson.ResourceChange{&row.change}}})
		must(t, err)
		if refusal := all.unapproved(); (refusal != nil) != row.isBlocked {
			t.Errorf("%s: %v", name, refusal)
		}
	}
}
