package operation

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/review"
)

// Approval is what may be applied. The fields are the options of the same name.
type Approval struct {
	GuardDeletes                             bool
	ExpectPlan, InputsHash, AllowDeletesHash string
	Await                                    time.Duration
	KeepDiff                                 bool
}

// needsPlan reports whether the run saves a plan, and applies that only once it is approved.
func (a Approval) needsPlan() bool {
	return a.GuardDeletes || a.ExpectPlan != "" || a.Await > 0 || a.KeepDiff
}

// check returns an error if the plan is not approved. Nothing has been changed at that point.
func (a Approval) check(s plan.Summary, hash string) *failure.Error {
	if a.ExpectPlan != "" && hash != a.ExpectPlan {
		return &failure.Error{Kind: result.KindPlanChanged, Step: "plan", Err: fmt.Errorf("the plan has the hash %s, but %s was approved", hash, a.ExpectPlan)}
	}
	allowed := a.AllowDeletesHash != "" && a.AllowDeletesHash == a.InputsHash
	if a.GuardDeletes && s.Destructive() && !allowed {
		return a.blocked(s)
	}
	return nil
}

// blocked returns the failure for a plan that contains guarded deletes.
func (a Approval) blocked(s plan.Summary) *failure.Error {
	hint := "allow them for these inputs with --allow-deletes-hash " + a.InputsHash
	if a.InputsHash == "" {
		hint = "approve this plan by its hash: --op plan prints it, --expect-plan applies it, without --guard-deletes; " +
			"or allow deletes for these inputs: --inputs-hash and --allow-deletes-hash with the same text"
	}
	if a.ExpectPlan != "" && a.InputsHash == "" {
		hint = "it is the approved plan: leave out --guard-deletes"
	}
	f := &failure.Error{Kind: result.KindBlocked, Step: "plan",
		Err: fmt.Errorf("the plan deletes %d and replaces %d resources, and deletes are guarded: nothing was changed; %s", s.Delete, s.Replace, hint)}
	for _, c := range s.Resources {
		if c.Action == plan.Delete || c.Action == plan.Replace {
			f.Resources = append(f.Resources, result.ErrorResource{Address: c.Address, Summary: c.Action})
		}
	}
	return f
}

// orStale returns the failure of a saved plan that the runtime refuses because the state was written
// since the plan, and any other error as it is.
func (a Approval) orStale(err error) error {
	f, failed := errors.AsType[*failure.Error](err)
	if !failed || (a.Await == 0 && !a.KeepDiff) {
		return err
	}
	if !strings.HasPrefix(f.Tail, "Saved plan is stale") && !strings.HasPrefix(f.Tail, "Saved plan does not match the given state") {
		return err
	}
	return &failure.Error{Kind: result.KindPlanChanged, Step: f.Step,
		Err: errors.New("someone has written the state since the plan was made: nothing was changed; plan again")}
}

// maxDifferences is how many differences between two plans an error names.
const maxDifferences = 3

// whyVoid says why an approval does not hold for a plan. approved is nil if that plan is not stored,
// and clock names a file that calls plantimestamp, if any does.
func whyVoid(approved *review.Review, now review.Review, clock string) string {
	next := "; review the new plan and approve it"
	if clock != "" {
		next = "; " + clock + " calls plantimestamp(), and a plan that uses its value can never be stable: use timestamp()"
	}
	switch {
	case approved != nil && approved.Inputs == nil && approved.Commit != now.Commit: // a released runner has made it
		return "it was approved for " + rootAt(approved.Commit) + ", and this run has " + rootAt(now.Commit) + ": run the approved one, or review the new plan and approve it"
	case len(now.Changes) == 0:
		return "the new one has no changes: the approved ones are already done or undone, or this run has different inputs"
	case approved != nil && approved.KeyID != now.KeyID:
		return "that hash was made with another key: use the same --plan-key-file, or approve the new hash"
	case approved == nil:
		return "no plan with that hash is stored for this state: it is another stack's, or the changes, the files, the variables or the key differ" + next
	case approved.Changes == nil:
		return "the changes, the files or the variables differ" + next
	}
	all := append(review.Differences(approved.Changes, now.Changes), changedInputs(approved.Inputs, now.Inputs)...)
	if more := len(all) - maxDifferences; more > 0 {
		all = append(all[:maxDifferences], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(all, ", ") + next
}

// changedInputs says how the inputs of a plan differ from the approved ones, if those are known.
func changedInputs(approved, now map[string]string) (all []string) {
	if approved == nil {
		return nil
	}
	for name, digest := range now {
		switch approved[name] {
		case digest:
		case "":
			all = append(all, name+" is new")
		default:
			all = append(all, name+" has changed")
		}
	}
	for name := range approved {
		if now[name] == "" {
			all = append(all, name+" is gone")
		}
	}
	slices.Sort(all)
	return all
}

func rootAt(commit string) string {
	if commit == "" {
		return "a root that is not from git"
	}
	return "commit " + commit
}
