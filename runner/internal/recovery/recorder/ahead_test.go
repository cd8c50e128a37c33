package recorder

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/step"
)

func TestRuntimeIsHeldOnlyWhileTheStoredJournalMisleads(t *testing.T) {
	const first, last = "vault_policy.a", "vault_token.b"
	type event struct{ kind, at string }
	applies, starts, ends := event{"planned_change", ""}, event{"apply_start", first}, event{"apply_complete", first}
	for name, row := range map[string]struct {
		before []event
		next   event // comes once the writes fail
		isHeld bool
	}{
		"the plan has ended":    {nil, applies, true},
		"a slow create ends":    {[]event{starts}, ends, true},
		"a provisioner starts":  {[]event{{"apply_start", last}, starts}, event{"provision_start", first}, true},
		"it is busy already":    {[]event{starts, ends}, event{"apply_start", last}, false},
		"no create is left":     {[]event{{"apply_start", last}, starts}, ends, false},
		"a slow create goes on": {[]event{starts}, event{"apply_progress", first}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := newApply(t, "vault", terraform)
			a.command.Planned = []plan.Change{{Address: first, Action: plan.Create}, {Address: last, Action: plan.Create}}
			defer a.Record(t.Context(), &a.command)(step.Outcome{}, Ending{})
			isHeldAfter := func(e event) bool {
				a.send(e.kind, plan.Create, e.at, "")
				time.Sleep(5 * time.Second)
				isOpen, _ := a.command.Latches[0].IsOpen()
				return !isOpen
			}
			if slices.ContainsFunc(row.before, isHeldAfter) {
				t.Errorf("%s: held although the writes succeed", name)
			}
			a.failWith(io.EOF)
			if isHeldAfter(row.next) != row.isHeld {
				t.Errorf("%s: want held %t", name, row.isHeld)
			}
			if a.failWith(nil); isHeldAfter(event{}) {
				t.Errorf("%s: still held after the outage", name)
			}
		})
	}
}

func TestQuietJournalNamesWhatIsUnderWayIfThereIsRoomForMore(t *testing.T) {
	for parallelism, want := range map[int][]string{0: {"vault_policy.a"}, 1: nil} {
		synctest.Test(t, func(t *testing.T) {
			a := newApply(t, "vault", terraform)
			a.Steps.Args.Parallelism, a.command.Planned = parallelism, []plan.Change{{Address: "vault_token.b", Action: plan.Create}}
			defer a.Record(t.Context(), &a.command)(step.Outcome{}, Ending{})
			a.send("apply_start", plan.Update, "vault_policy.a", "")
			time.Sleep(time.Minute)
			if run, _ := a.stored(t); run.Busy || !slices.Equal(run.UnderWay, want) {
				t.Errorf("parallelism %d: the journal has %+v", parallelism, run)
			}
		})
	}
}

func TestQuietJournalNamesAFailedChangeButNotAFinishedOne(t *testing.T) {
	const ended, slow = "vault_policy.a", "vault_policy.slow"
	for end, want := range map[string][]string{"apply_errored": {ended, slow}, "apply_complete": {slow}} {
		for _, action := range []string{plan.Update, plan.Delete, "read"} {
			synctest.Test(t, func(t *testing.T) {
				a := newApply(t, "vault", terraform)
				// A change that has failed takes up none of the runtime's room.
				a.Steps.Args.Parallelism, a.command.Planned = 2, []plan.Change{{Address: "vault_token.b", Action: plan.Create}}
				defer a.Record(t.Context(), &a.command)(step.Outcome{}, Ending{})
				a.send("apply_start", plan.Update, slow, "")
				a.send("apply_start", action, ended, "")
				a.send(end, action, ended, "")
				time.Sleep(time.Minute)
				if run, _ := a.stored(t); run.Busy || !slices.Equal(run.UnderWay, want) {
					t.Errorf("after %s of a %s, the journal has %+v", end, action, run)
				}
			})
		}
	}
}
