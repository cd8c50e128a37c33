package operation

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// lostStateGuard asks for an approval if the root module's own backend has lost the state. An apply would create
// everything again, and a destroy would leave everything behind.
func lostStateGuard() guard {
	return guard{
		subject: "a lost state",
		ops:     []naming.Op{naming.Apply, naming.Destroy, naming.Plan},
		finds:   func(_ context.Context, o *Operation) need { return needsAnyPlan.when(o.Found.IsStateLost) },
		judge:   judgeLostState,
	}
}

func judgeLostState(_ context.Context, o *Operation, _ *madePlan) (v verdict, _ error) {
	if !o.Found.IsStateLost {
		return v, nil
	}
	const why = "the backend has an empty state in place of the one in which the last run has left resources"
	if o.shape.isReviewed {
		o.Steps.Console.Warn("the state seems lost, because " + why)
	}
	refusal := &failure.Error{Kind: result.KindBlocked, Step: step.Plan, Err: errors.New("nothing was changed, because " + why +
		": restore that state, or, if its resources are gone too, run captf state forget, or " + toApprove)}
	return verdict{refusal: refusal, weight: warns, note: "Check the state before you approve, because " + why + ".\n\n"}, nil
}
