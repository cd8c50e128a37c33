package operation

import (
	"cmp"
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// guards returns all guards. They judge a plan in this order, and the first refusal is the run's error.
func guards() []guard {
	return []guard{
		gitGuard(),
		placeGuard(),
		lostStateGuard(),
		policyGuard(),
		homeGuard(),
		firstApplyGuard(),
		inputsGuard(),
		deletesGuard(),

		// These have no verdict, and only need the plan.
		approvalGuard(),
		diffGuard(),
		helmLockGuard(),
		givenPlanGuard(),
	}
}

// A guard answers two questions: does the run need a plan before it changes anything, and what is the verdict on that
// plan? It makes no plan itself. Each of its functions may be nil.
type guard struct {
	// subject says what the guard checks a plan for. If finds is set, a dry run prints the subject after "to check for".
	subject string
	// ops are the operations that it guards.
	ops []naming.Op

	// asks returns what the guard needs of a run, going by the request alone. finds does the same after init and the
	// recovery, so a dry run cannot know its answer.
	asks  func(Request) need
	finds func(context.Context, *Operation) need

	// watch sets up the command that makes the plan. The function that it returns is called once that command has ended,
	// and its error ends the run.
	watch func(*Operation, *step.Command) (end func() error)
	// judge gets every plan that the run makes, whichever guard has asked for it. An error ends the run at once.
	judge func(context.Context, *Operation, *madePlan) (verdict, error)
}

// guardsOf returns the guards of an operation.
func guardsOf(op naming.Op) []guard {
	return slices.DeleteFunc(guards(), func(g guard) bool { return !slices.Contains(g.ops, op) })
}

// Findings are what the checks after init have found for the guards. Set them before [Operation.Run].
type Findings struct {
	// MissedPaths lists the paths below ~ that the root module refers to, and that the runtime cannot see because it
	// has another HOME.
	MissedPaths string
	// WhyGuarded is set if the runner guards deletes although no option asks for that. It says why, and what to do.
	WhyGuarded string
	// StateMayBeForeign is true if the state is in the root module's own backend, and the stack has not applied to it yet.
	StateMayBeForeign bool
	// IsStateLost is true if the root module's own backend no longer has the state in which the last run has left resources.
	IsStateLost bool
	// LacksApply reports whether the stack's history shows no successful apply since its last destroy, or cannot be read. It
	// is nil if the run has no history.
	LacksApply func() bool
	// Git is nil unless a program of the root module may ask git a question that has no answer.
	Git *input.GitWatch

	modules provenance.Modules // those that init has downloaded
}

// verdict is what a guard says of a plan. It is zero if the guard has no objection.
type verdict struct {
	refusal *failure.Error
	weight  weight
	// note is what a reviewer has to know. It goes before the diff.
	note string
}

// weight says what an approval does to a refusal.
type weight int

const (
	// blocks: the plan gets a hash, but this run does not apply it, even with that hash.
	blocks weight = iota
	// warns: a person who has seen the note may approve the plan, even if it has no changes.
	warns
	// forbids: the plan gets no hash, so nobody can approve it.
	forbids
)

// verdicts are those of all guards on one plan.
type verdicts []verdict

// judge asks the guards for their verdicts.
func (o *Operation) judge(ctx context.Context, p *madePlan) (all verdicts, _ error) {
	for _, g := range guardsOf(o.Op) {
		if g.judge == nil {
			continue
		}
		v, err := g.judge(ctx, o, p)
		if err != nil {
			return nil, err
		}
		if v.refusal != nil && v.weight == warns {
			p.hasChanges = true // so that nothing applies it without an approval
		}
		all = append(all, v)
	}
	return all, nil
}

// refusal returns the first refusal of this weight, or nil.
func (all verdicts) refusal(w weight) *failure.Error {
	for _, v := range all {
		if v.refusal != nil && v.weight == w {
			return v.refusal
		}
	}
	return nil
}

// unapproved returns the refusal that ends a run which has no approval and cannot ask for one, or nil.
func (all verdicts) unapproved() error {
	if refusal := cmp.Or(all.refusal(forbids), all.refusal(warns), all.refusal(blocks)); refusal != nil {
		return refusal
	}
	return nil
}

func (all verdicts) notes() (text string) {
	for _, v := range all {
		text += v.note
	}
	return text
}
