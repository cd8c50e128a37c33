package operation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// The instances of [stateOfVPC].
const (
	asApplied  = `{"attributes": {"id": "1"}}`
	relabelled = `{"attributes": {"id": "1", "label": "new"}}`
	andDeposed = `, {"deposed": "00000001", "attributes": {"id": "0"}}`
)

// stateOfVPC returns a state with these instances of aws_vpc.a, and of both a file and a data source.
func stateOfVPC(vpc, others string) []byte {
	return fmt.Appendf(nil, `{"version": 4, "serial": 7, "lineage": "l", "resources": [
		{"mode": "managed", "type": "aws_vpc", "name": "a", "instances": [%s]},
		{"mode": "data", "type": "aws_ami", "name": "a", "instances": [%[2]s]},
		{"module": "module.m", "mode": "managed", "type": "local_file", "name": "a", "instances": [%[2]s]}]}`, vpc, others)
}

func TestDriftCheckSavesNothingThatMayForgetAnObject(t *testing.T) {
	whole, withDeposed := stateOfVPC(asApplied, asApplied), stateOfVPC(asApplied+andDeposed, asApplied)
	changed := stateOfVPC(relabelled, asApplied)
	deleted := func(at string) runtime.Output { return runtime.Output{Drifted: map[string]string{at: plan.Delete}} }
	deletes := runtime.Output{Planned: []runtime.Change{{Action: plan.Delete}}}
	protected := runtime.Output{Errors: []runtime.Diagnostic{{Detail: "Resource aws_vpc.a has prevent_destroy set"}}}
	for name, row := range map[string]struct {
		before, after []byte // after is nil if the plan is encrypted
		output        runtime.Output
		why           string // it saves nothing
	}{
		"a missing object":         {before: whole, after: stateOfVPC("", asApplied), why: `: aws_vpc.a"`},
		"a changed object":         {before: whole, after: changed},
		"a file and a data source": {before: whole, after: stateOfVPC(asApplied, "")},
		"a missing deposed object": {before: withDeposed, after: whole, why: ": aws_vpc.a (deposed)"},
		"a deposed one exists":     {before: withDeposed, after: stateOfVPC(relabelled+andDeposed, asApplied)},
		"prevent_destroy":          {whole, changed, protected, "prevent_destroy has ended"},
		"a removed block":          {whole, changed, runtime.Output{Planned: []runtime.Change{{Action: "remove"}}}, "removed block"},
		"a planned delete":         {whole, changed, deletes, ""},
		"encrypted":                {before: whole},
		"encrypted, missing":       {whole, nil, deleted("aws_vpc.a"), `: aws_vpc.a"`},
		"encrypted, a file":        {whole, nil, deleted("module.m.local_file.a"), ""},
		"encrypted, deposed":       {withDeposed, nil, deletes, "deposed objects"},
		"encrypted, a delete":      {whole, nil, deletes, ""},
	} {
		for _, mustSave := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", mustSave), func(t *testing.T) {
				s := newStack(t, "helm")
				s.State, s.adjust = row.before, func(o *Operation) { o.CheckMustSave = mustSave }
				s.Amend = func(out *step.Outcome) {
					if out.Output = new(row.output); row.after != nil {
						s.savePlanWith(row.after)
					}
				}
				skips := row.why != "" && !mustSave
				out := s.run(naming.Drift, 0)
				s.wantStep(step.Refresh, !skips)
				explains := strings.Contains(out.log, stateStays) && strings.Contains(out.log, row.why)
				if out.Drift.SaveSkipped != skips || out.Drift.SaveRefused || explains != skips {
					t.Errorf("the drift is %+v:\n%s", out.Drift, out.log)
				}
			})
		}
	}
}

func TestEncryptedCheckLooksForADeposedObjectWithoutAnID(t *testing.T) {
	for instances, saves := range map[string]bool{asApplied: true, asApplied + andDeposed: false} {
		s := newStack(t, "helm")
		s.State = stateOfVPC(instances, "")
		s.Amend = func(out *step.Outcome) {
			for _, watch := range out.Watch {
				watch(runtime.Event{Type: "refresh_start", Hook: &runtime.Hook{}}, out.Output)
			}
		}
		s.run(naming.Drift, 0)
		s.wantStep(step.Refresh, saves)
	}
}

// newOutdatedStack returns a stack whose checks have something to save. refresh amends that step.
func newOutdatedStack(t *testing.T, refresh func(*step.Outcome)) *stack {
	s := newStack(t, "helm")
	s.State = stateOfVPC(asApplied, "")
	s.Amend = func(out *step.Outcome) {
		s.savePlanWith(stateOfVPC(relabelled, ""))
		if out.Name == step.Refresh {
			refresh(out)
		}
	}
	return s
}

func TestWhatARefreshHasForgottenIsNamed(t *testing.T) {
	s := newOutdatedStack(t, func(out *step.Outcome) {
		out.Output.Drifted = map[string]string{"a.gone": plan.Delete, "local_file.a": plan.Delete, "a.changed": plan.Update, "a.moved": "move"}
		for at, idAfter := range map[string]string{"a.gone": "", "a.old": "", "a.changed": "2"} {
			for _, watch := range out.Watch {
				watch(runtime.Event{Type: "refresh_start", Hook: &runtime.Hook{Resource: runtime.Resource{Addr: at}, IDValue: "1"}}, out.Output)
				watch(runtime.Event{Type: "refresh_complete", Hook: &runtime.Hook{Resource: runtime.Resource{Addr: at}, IDValue: idAfter}}, out.Output)
			}
		}
	})
	s.run(naming.Drift, 0, `did not find: a.gone, a.old (deposed)"`)
	s.run(naming.Refresh, 0, `did not find: a.gone, a.old (deposed), local_file.a"`, "changed=1 forgotten=3")
}

func TestDriftCheckThatMayNotSave(t *testing.T) {
	same := string(stateOfVPC(asApplied, ""))
	written := strings.Replace(same, "7", "8", 1)
	for name, row := range map[string]struct {
		op                          naming.Op
		stored                      string // empty if it cannot be read
		mustSave, encrypted, passes bool
	}{
		"unchanged":          {op: naming.Drift, stored: same, passes: true},
		"written":            {op: naming.Drift, stored: written},
		"another lineage":    {op: naming.Drift, stored: strings.Replace(same, `"l"`, `"m"`, 1)},
		"encrypted":          {op: naming.Drift, stored: same, encrypted: true, passes: true},
		"encrypted, written": {op: naming.Drift, stored: written, encrypted: true},
		"encrypted, emptied": {op: naming.Drift, stored: " ", encrypted: true},
		"unreadable":         {op: naming.Drift},
		"CAPTF":              {op: naming.Drift, stored: same, mustSave: true},
		"a refresh":          {op: naming.Refresh, stored: same},
	} {
		t.Run(name, func(t *testing.T) {
			var s *stack
			s = newOutdatedStack(t, func(out *step.Outcome) {
				out.Exit.Code, out.Output.Concluded = 1, true
				out.Output.Errors = []runtime.Diagnostic{{Summary: "Failed to save state", Detail: "HTTP error: 403"}}
				must(t, os.WriteFile(s.dir.Errored(), []byte(written), 0o600))
			})
			if amend := s.Amend; row.encrypted {
				s.Amend = func(out *step.Outcome) { amend(out); must(t, os.WriteFile(s.PlanFile, []byte("{}"), 0o600)) }
			}
			s.adjust = func(o *Operation) { o.CheckMustSave = row.mustSave }
			s.program = []string{"sh", "-c", `[ "$2" = pull ] && [ "$0" ] && exec echo "$0"; echo HTTP error: 403 >&2; exit 1`, row.stored}
			if !row.passes {
				s.run(row.op, result.ExitPerson, "rescuing it")
				return
			}
			out := s.run(row.op, 0, stateStays, "HTTP error: 403")
			if _, err := os.Stat(s.dir.Errored()); err == nil || !out.Drift.SaveRefused || out.State != nil {
				t.Errorf("the unsaved state: %v; the result: %+v", err, out.Result)
			}
		})
	}
}

func TestRefreshThatTheRuntimeRefusesIsInTheResult(t *testing.T) {
	s := newOutdatedStack(t, func(out *step.Outcome) {
		out.Output.Errors = []runtime.Diagnostic{{Summary: "Invalid refresh-only plan"}}
	})
	if d := s.run(naming.Drift, 0).Drift; !d.SaveRefused {
		t.Errorf("the drift is %+v", d)
	}
}

// unwritableStore refuses each write for a reason.
type unwritableStore struct {
	journal.Store
	reason result.Reason
}

func (s unwritableStore) Swap(context.Context, string, []byte) (string, error) {
	return "", failure.New(s.reason, "", errors.New("forbidden"))
}

func TestDriftCheckThatMayNotNoteItsRefreshInAnApproval(t *testing.T) {
	for reason, code := range map[result.Reason]int{result.ReasonRBAC: 0, result.ReasonQuota: result.ExitFailed} {
		inBubble(t, string(reason), func(t *testing.T) {
			s := newStack(t, "helm", release)
			s.approve()
			s.evict()
			s.stores.Record = unwritableStore{s.stores.Record, reason}
			s.programPrints(string(s.Before))
			if out := s.run(naming.Drift, code, "forbidden"); code == 0 && !out.Drift.SaveRefused {
				t.Errorf("the drift is %+v", out.Drift)
			}
			s.wantStep(step.Refresh, false)
		})
	}
}
