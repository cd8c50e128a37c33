package operation

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// need is what a guard needs of a run. Each value also satisfies the ones before it.
type need int

const (
	needsNothing need = iota
	// needsAnyPlan: a plan has to be judged, but the apply may then plan again. That is necessary if a data source opens a
	// tunnel, because the tunnel closes when the process that made the plan ends.
	needsAnyPlan
	// needsSavedPlan: the run applies the plan that was judged.
	needsSavedPlan
	// needsReview: that plan is also read, hashed and reported.
	needsReview
)

// when returns n if the condition holds.
func (n need) when(condition bool) need {
	if condition {
		return n
	}
	return needsNothing
}

// demand is the answer of one guard.
type demand struct {
	subject string
	need    need
}

// form says how a run plans and changes.
type form int

const (
	oneStep    form = iota // one command plans and changes
	judgedPlan             // a plan is only judged; the command that follows, if any, plans again
	savedPlan              // a plan is judged, and then applied
)

// shape says which commands a run executes, and why.
type shape struct {
	form       form
	isReviewed bool     // see [needsReview]
	reasons    []string // the subjects of the guards that need a plan
}

// shapeOf picks the shape of a run. It is a pure function. The argument hasActions is true if the root module may invoke
// Terraform actions in this run.
func shapeOf(r Request, demands []demand, hasActions bool) (s shape) {
	most := needsNothing
	for _, d := range demands {
		if d.need != needsNothing {
			most, s.reasons = max(most, d.need), append(s.reasons, d.subject)
		}
	}
	// The apply of a saved plan announces neither its changes, which the journal needs, nor its actions.
	needsContent := r.Op == naming.Apply || r.Op == naming.Destroy && hasActions
	s.isReviewed = most == needsReview || most == needsSavedPlan && needsContent
	switch {
	case r.Op == naming.Plan:
		s.form, s.isReviewed = judgedPlan, true
	case most == needsNothing:
		s.form = oneStep
	case r.GivenPlan == "" && (most == needsAnyPlan || r.asGiven):
		s.form = judgedPlan
	default:
		s.form = savedPlan
	}
	return s
}

// isOnlyFor reports whether no other guards than these need the plan.
func (s shape) isOnlyFor(subjects ...string) bool {
	return !slices.ContainsFunc(s.reasons, func(reason string) bool { return !slices.Contains(subjects, reason) })
}

// demands returns the answers of the guards that go by the request alone.
func (r Request) demands() (all []demand) {
	for _, g := range guardsOf(r.Op) {
		if g.asks != nil {
			all = append(all, demand{g.subject, g.asks(r)})
		}
	}
	return all
}

// leastShape returns the shape of the run if no guard finds anything.
func (r Request) leastShape() shape { return shapeOf(r, r.demands(), false) }

// chooseShape asks all guards what they need.
func (o *Operation) chooseShape(ctx context.Context) shape {
	demands := o.demands()
	for _, g := range guardsOf(o.Op) {
		if g.finds != nil {
			demands = append(demands, demand{g.subject, g.finds(ctx, o)})
		}
	}
	return shapeOf(o.Request, demands, o.mentionsActions())
}
