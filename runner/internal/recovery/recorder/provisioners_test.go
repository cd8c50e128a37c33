package recorder

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/step"
)

func TestProvisionerIsHeldUnlessTheStoredJournalMarksIt(t *testing.T) {
	const logical, sibling = `module.m["a"].terraform_data.x[0]`, `module.m["b"].terraform_data.x[1]`
	for name, row := range map[string]struct {
		first, next string
		replaces    bool         // the plan replaces the next one, whose old ID is not known
		between     func(*apply) // may be nil
		isHeld      bool
	}{
		"another instance":            {first: logical, next: sibling},
		"a second provisioner":        {first: "vault_policy.x[0]", next: "vault_policy.x[0]"},
		"another resource":            {first: logical, next: "terraform_data.y[0]", isHeld: true},
		"an instance of a real one":   {first: "vault_policy.x[0]", next: "vault_policy.x[1]", isHeld: true},
		"a replacement without an ID": {first: logical, next: sibling, replaces: true, isHeld: true},
		"the journal has gone quiet":  {first: logical, next: sibling, isHeld: true, between: func(*apply) { time.Sleep(time.Second) }},
		"a write has failed": {first: logical, next: sibling, isHeld: true, between: func(a *apply) {
			a.failWith(io.EOF)
			a.send("apply_complete", plan.Create, logical, "1")
			time.Sleep(batchTime)
		}},
		"no provisioner has run for a while": {first: logical, next: sibling, isHeld: true, between: func(a *apply) {
			a.send("apply_complete", plan.Create, logical, "1") // with nothing under way, the journal stays busy
			time.Sleep(2 * markAheadTime)
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := newApply(t, "vault", terraform)
			next := plan.Change{Address: row.next, Action: plan.Create}
			if row.replaces {
				next.Action = "replace"
			}
			a.command.Planned = []plan.Change{{Address: row.first, Action: plan.Create}, next}
			defer a.Record(t.Context(), &a.command)(step.Outcome{}, Ending{})
			a.send("apply_start", plan.Create, row.first, "")
			a.send("provision_start", "", row.first, "")
			synctest.Wait()
			if row.between != nil {
				row.between(a)
			}
			a.failWith(io.EOF) // so that a closed latch stays closed
			before, _ := a.stored(t)
			if row.next != row.first {
				a.send("apply_start", plan.Create, row.next, "")
			}
			a.send("provision_start", "", row.next, "")
			isOpen, _ := a.command.Latches[0].IsOpen()
			isMarked := slices.ContainsFunc(before.Entries, func(e journal.Entry) bool { return e.Address == row.next && e.Provisioning })
			if isOpen == row.isHeld || isOpen && !isMarked {
				t.Errorf("%s: the latch is open: %t, and the stored journal is %+v", name, isOpen, before)
			}
		})
	}
}

// A kill during a slow provisioner must leave no mark that could cause a question about another instance.
func TestQuietJournalMarksOnlyRunningProvisioners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow = "terraform_data.x[0]"
		a := newApply(t, "vault", terraform)
		a.command.Planned = []plan.Change{{Address: slow, Action: plan.Create}, {Address: "terraform_data.x[1]", Action: plan.Create}}
		defer a.Record(t.Context(), &a.command)(step.Outcome{}, Ending{})
		a.send("apply_start", plan.Create, slow, "")
		a.send("provision_start", "", slow, "")
		time.Sleep(time.Second)
		if run, _ := a.stored(t); len(markedIn(run.Entries)) != 1 || !markedIn(run.Entries)[slow] {
			t.Errorf("the journal has %+v", run)
		}
	})
}
