package next

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// evicted returns the facts of an apply of p3:old that was evicted.
func evicted() Facts {
	run := &history.Run{UID: "first", Op: naming.Apply, Outcome: "Interrupted", Reason: "disruption", Unfinished: true, Approved: "p3:old"}
	return Facts{
		Run:       run,
		Jobs:      map[string]Job{"first": {Command: &relaunch.Command{Op: naming.Apply}, Handover: &handover.Facts{}}},
		Approvals: &approval.Ledger{Last: &approval.Apply{Hashes: []string{"p3:old"}}},
		Journal:   &journal.Journal{},
	}
}

func (f *Facts) refuse(objects ...cause.Object) {
	f.Retry = &history.Run{UID: "retry", Op: naming.Apply, Outcome: "PlanChanged", Approved: "p3:old", Plan: &result.Plan{Hash: "p3:rest", Update: 1}}
	f.Jobs["retry"] = f.Jobs["first"]
	if len(objects) > 0 {
		f.Retry.Cause = &cause.Stop{Objects: objects}
	}
}

func (f *Facts) plan(scope naming.Scope, flags ...relaunch.Flag) {
	f.Plan = &history.Run{UID: "plan", Op: naming.Plan, Outcome: "Succeeded", Who: "bob", Commit: "b0b", Plan: &result.Plan{Hash: "p3:new", Delete: 1}}
	f.Jobs["plan"] = Job{Scope: &scope, Command: &relaunch.Command{Op: naming.Plan, Flags: flags}}
}

func (f *Facts) note(entries ...journal.Entry) { f.Journal.Runs = []journal.Run{{Entries: entries}} }

// TestOnCall in e2e/launch follows the advice. This has the cases in which a command must not be offered.
func TestStep(t *testing.T) {
	question := cause.Object{Kind: cause.Question, Address: "a.b"}
	release := cause.Object{Kind: cause.HelmPending, Address: "helm_release.api", Release: cause.Release{Name: "api", Namespace: "shop", Pending: 10, Deployed: 8}}
	secretless := journal.Entry{Address: "a.b", Status: journal.Created, ID: "1", LostSecret: "key", DestroyOnly: true}
	exec := func(command ...string) func(*Facts) {
		return func(f *Facts) {
			f.refuse(cause.Object{Kind: cause.HalfMade, Address: "a.b", Tainted: true})
			f.note(journal.Entry{Address: "a.b", Status: journal.Created, ID: "1"})
			f.Exec = &history.Run{UID: "exec", Op: naming.Exec}
			f.Jobs["exec"] = Job{Scope: &naming.Scope{Command: command}}
		}
	}
	for name, tt := range map[string]struct {
		since func(*Facts)
		waits history.Wait
		says  []string
		lacks string
	}{
		"nothing": {func(*Facts) {}, history.Apply, []string{"was evicted", "launch apply prod --approve p3:old"}, "plan"},
		"a masked question": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Question, Address: `a.b["(sensitive)"]`})
				f.note(journal.Entry{Address: `a.b["hunter2"]`, Status: journal.Unknown, Search: true})
			},
			history.Recovery, []string{`it asks about a.b["(sensitive)"]`, "needs the whole address", "--dismiss"}, "hunter2",
		},
		"a masked question with its answer": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Question, Address: `a.b["(sensitive)"]`})
				f.note(journal.Entry{Address: `a.b["hunter2"]`, Status: journal.Created, ImportID: "1"})
			},
			history.Apply, []string{"has been answered"}, "--dismiss",
		},
		"a masked update that holds up the apply": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Busy, Address: `a.b["(sensitive)"]`})
				f.Approvals.NoteHeldUp(`a.b["hunter2"]`, "")
			},
			history.Apply, []string{"needs the whole address", "--dismiss"}, "hunter2",
		},
		"a newer plan beside a valid approval": {
			func(f *Facts) { f.plan(naming.Scope{}, relaunch.Flag{Name: "file", Value: "other"}) },
			history.Approval, []string{"--approve p3:old", "(bob, commit b0b)", "plan show prod --hash p3:new", "apply prod -f other --approve p3:new"}, "--destroy",
		},
		"an unapproved apply in an update": {
			func(f *Facts) {
				f.Run.Approved = ""
				f.Run.Started = time.Unix(100, 0)
				f.Approvals.CutOff = map[string]approval.Update{"vm.new": {Began: 101}, "vm.old": {Began: 99}}
			},
			history.Apply, []string{"has not finished the update of vm.new"}, "vm.old",
		},
		"a withheld value": {
			func(f *Facts) {
				f.Jobs["first"].Command.Flags = []relaunch.Flag{{Name: "var", Value: "key", Withheld: true, OverridesShell: true}}
			},
			history.Apply, []string{"your shell needs each variable", "VALUE_OF_key"}, "TF_VAR_",
		},
		"a value that looks like a placeholder": {
			func(f *Facts) {
				f.Jobs["first"].Command.Flags = []relaunch.Flag{{Name: "target", Value: `a.b["${TF_VAR_key}"]`}}
			},
			history.Apply, []string{"--target"}, "your shell needs",
		},
		"an action": {
			func(f *Facts) {
				f.Jobs["first"].Handover.Hazards = handover.Hazards{Actions: "action.a.b", Provisioners: "action.a.b"}
			},
			history.Plan, []string{"what action.a.b has done", "launch plan prod"}, "provisioner",
		},
		"a missing later step": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Unconfirmed, Address: "vm.a"})
				f.Retry.Cause.NeedsPlan = true
				f.Retry.Plan = nil
				stop := &result.Error{Resources: []result.ErrorResource{{Address: "vm.a", Summary: "start it"}}}
				f.Judged = []launch.Run{{UID: "retry", Op: naming.Apply, Outcome: &launch.Outcome{Result: &result.Result{Error: stop}}}}
			},
			history.Plan, []string{"vm.a works (start it)", "launch plan prod"}, "p3:old",
		},
		"a plan of a destroy":       {func(f *Facts) { f.plan(naming.Scope{Destroy: true}) }, history.Apply, nil, "p3:new"},
		"a plan with targets":       {func(f *Facts) { f.plan(naming.Scope{}); f.Plan.Targets = "x" }, history.Apply, nil, "p3:new"},
		"a plan that is used":       {func(f *Facts) { f.plan(naming.Scope{}); f.Approvals.Use("p3:new") }, history.Apply, nil, "p3:new"},
		"a plan without its diff":   {func(f *Facts) { f.plan(naming.Scope{}); delete(f.Jobs, "plan") }, history.Apply, nil, "p3:new"},
		"an older runner's refusal": {func(f *Facts) { f.refuse() }, history.Approval, []string{"--hash p3:rest", "--approve p3:rest"}, "p3:old"},
		"a cause of a later version": {
			func(f *Facts) { f.refuse(cause.Object{Kind: "later"}) }, history.Approval, []string{"was refused", "--approve p3:rest"}, "p3:old",
		},
		"a retry with a wrong hash": {func(f *Facts) { f.refuse(); f.Retry.Approved = "p3:typo" }, history.Approval, []string{"--approve p3:old"}, "p3:typo"},
		"a pending release": {
			func(f *Facts) { f.refuse(release) },
			history.Apply, []string{"helm rollback --wait api 10 -n shop", "api 8 -n shop` would go back", "--approve p3:old"}, "p3:rest",
		},
		"a colleague's pending release": {
			func(f *Facts) { f.refuse(release); f.Retry.Cause.NeedsPlan = true }, history.Plan, []string{"helm rollback", "launch plan prod"}, "--approve",
		},
		"a plan after the rollback": {
			func(f *Facts) {
				f.refuse(release)
				f.Retry.Cause.NeedsPlan = true
				f.plan(naming.Scope{})
				f.Plan.Started = time.Unix(1, 0)
			}, history.Approval, []string{"helm history api", "--approve p3:new"}, "helm rollback",
		},
		"an exec that only reads":   {exec("state", "list"), history.Recovery, []string{"untaint a.b"}, "has been answered"},
		"an exec of another object": {exec("untaint", "a.c"), history.Recovery, []string{"untaint a.b"}, "has been answered"},
		"an untaint":                {exec("untaint", "a.b"), history.Recovery, []string{"has been answered"}, "--dismiss"},
		"an unknown create from before the last success": {
			func(f *Facts) {
				f.note(journal.Entry{Address: "a.b", Status: journal.Unknown})
				f.Since = time.Unix(1, 0)
			}, history.Apply, nil, "a.b",
		},
		"an object that only a destroy may take": {
			func(f *Facts) { f.note(secretless) }, history.Recovery, []string{"cannot read its key", "--import a.b=1", "--dismiss a.b"}, "IMPORT_ID",
		},
		"the destroy of that object": {func(f *Facts) { f.note(secretless); f.Run.Op = naming.Destroy }, history.Destroy, nil, "a.b"},
		"a create that has failed": {
			func(f *Facts) {
				f.Run.Outcome = "Failed"
				f.Run.Reason = "provider"
				f.Approvals.Last.Progress.Resources = map[string]approval.Steps{"a.b": {Create: approval.Failed}, "a.c": {Create: approval.Ended}}
			}, history.Apply, []string{"may have left a.b tainted. If so, the same command will stop", "--approve p3:old"}, "a.c",
		},
		"failed creates, of which one has left an object": {
			func(f *Facts) {
				f.Run.Outcome, f.Run.Reason = "Failed", "provider"
				f.Approvals.Last.Progress.Resources = map[string]approval.Steps{"a.b": {Create: approval.Failed}, "a.c": {Create: approval.Failed}}
				f.State.Instances = map[string][]tfstate.Instance{"a.b": {{Tainted: true}}}
			}, history.Apply, []string{"has left a.b tainted, so the same command will stop"}, "a.c",
		},
		"a failed create that has left nothing": {
			func(f *Facts) {
				f.Run.Outcome, f.Run.Reason = "Failed", "provider"
				f.Approvals.Last.Progress.Resources = map[string]approval.Steps{"a.b": {Create: approval.Failed}}
				f.State.Instances = map[string][]tfstate.Instance{}
			}, history.Apply, []string{"--approve p3:old"}, "tainted",
		},
		"a variable": {
			func(f *Facts) {
				f.Jobs["first"].Command.Flags = []relaunch.Flag{{Name: "var", Value: "size", Withheld: true}}
			},
			history.Apply, []string{"your shell needs each variable", "${TF_VAR_size?}"}, "plan",
		},
		"a busy cloud": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Busy, Address: "a.b"})
				f.Retry.Outcome = "Interrupted"
			},
			history.Apply, []string{"still busy with a.b", "--approve p3:old"}, "p3:rest",
		},
		"an import that has failed": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Question, Address: "a.b", Answered: cause.Mark("wrong")})
				f.note(journal.Entry{Address: "a.b", Status: journal.Created, ImportID: "wrong"})
			}, history.Recovery, []string{"--import", "--dismiss a.b"}, "has been answered",
		},
		"an import by another ID": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.Question, Address: "a.b", Answered: cause.Mark("wrong")})
				f.note(journal.Entry{Address: "a.b", Status: journal.Created, ImportID: "right"})
			}, history.Apply, []string{"has been answered", "needs a new approval"}, "--dismiss",
		},
		"a journal that cannot be read": {func(f *Facts) { f.refuse(question); f.Journal = nil }, history.Recovery, []string{"--dismiss a.b"}, "has been answered"},
		"many questions": {
			func(f *Facts) {
				for i := range 5 {
					f.Journal.Put(journal.Run{ID: fmt.Sprint(i), Entries: []journal.Entry{{Address: fmt.Sprint("a.b", i), Status: journal.Unknown}}})
				}
			}, history.Recovery, []string{"--dismiss a.b2", "the other 2"}, "a.b3",
		},
		"a guard": {
			func(f *Facts) {
				f.Jobs["first"].Command.Flags = []relaunch.Flag{{Name: "guard-deletes", Value: "true", Switch: true, NotForPlan: true}}
				f.Approvals.End("a cancel")
				f.plan(naming.Scope{})
			}, history.Approval, []string{"without --guard-deletes", "apply prod --approve p3:new"}, "p3:old",
		},
		"every hazard": {
			func(f *Facts) {
				f.Jobs["first"].Handover.Hazards = handover.Hazards{Provisioners: "a.script", WriteOnly: "a.db, a.vault"}
				f.Jobs["first"].Command.Flags = []relaunch.Flag{{Name: "replace", Value: "a.b"}}
			}, history.Plan, []string{"a.script", "can run again", "a.db, a.vault", "raise the version", "Leave out each --replace"}, "launch apply",
		},
		"a replacement without an approval": {
			func(f *Facts) {
				f.Run.Approved = ""
				f.Jobs["first"].Command.Flags = []relaunch.Flag{{Name: "replace", Value: "a.b"}}
			}, history.Plan, []string{"twice"}, "launch apply",
		},
		"a failed Job without an approval": {
			func(f *Facts) {
				f.refuse(cause.Object{Kind: cause.RanOnce, Address: "a.b"})
				f.Run.Approved, f.Retry.Approved, f.Retry.Cause.NeedsPlan = "", "", true
				f.Approvals.NoteRanOnce("a.b")
			}, history.Plan, []string{"--dismiss a.b", "-- untaint a.b"}, "The next apply runs it again",
		},
		"a later apply": {func(f *Facts) { f.Overtaken = "the-job" }, history.Plan, []string{"the-job"}, "launch apply"},
	} {
		f := evicted()
		tt.since(&f)
		step := f.Step(Words{Captf: "captf", Stack: "prod"})
		text := fmt.Sprint(step.Story, step.Parts)
		if step.Waits != tt.waits || strings.Contains(text, tt.lacks) {
			t.Errorf("%s: it waits for %q; want %q, and no %q in %s", name, step.Waits, tt.waits, tt.lacks, text)
		}
		for _, want := range tt.says {
			if !strings.Contains(text, want) {
				t.Errorf("%s: want %q in %s", name, want, text)
			}
		}
	}
}

func TestRunInTheWrongPlaceIsNotRepeated(t *testing.T) {
	for op, want := range map[naming.Op]string{
		naming.Apply: "captf launch plan prod", naming.Destroy: "captf launch plan prod --destroy", naming.Refresh: "captf launch plan prod --recorded",
	} {
		f := Facts{
			Run:  &history.Run{UID: "run", Op: op, Outcome: "Failed", Reason: string(result.ReasonWrongPlace)},
			Jobs: map[string]Job{"run": {Command: &relaunch.Command{Op: op}}},
		}
		f.Run.Message = "approve a plan (with --approve or --expect-plan; in a Workspace, with review: All)"
		if step := f.Step(Words{Captf: "captf", Stack: "prod"}); step.Line() != want || !strings.HasSuffix(step.Story[0], "approve a plan.") {
			t.Errorf("%s: %+v", op, step)
		}
	}
}
