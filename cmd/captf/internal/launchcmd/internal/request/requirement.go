package request

import (
	"context"
	"errors"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// ErrUnapproved refuses an apply or a destroy that has no --approve and does not ask, on a stack that requires an
// approval.
var ErrUnapproved = errors.New("this stack requires an approval, so no job was created")

// ErrUnreviewed is like [ErrUnapproved], for a single launch whose plan somebody has to read.
var ErrUnreviewed = errors.New("this run needs an approval, so no job was created")

func (r *Request) requirement() requirement.Store {
	return requirement.Store{Secrets: r.Client.CoreV1().Secrets(r.Object.id.Namespace), Suffix: naming.Suffix(r.Object.id)}
}

// CheckApproval returns [ErrUnapproved] if the stack requires an approval that the operation d lacks. With
// --require-approval, it first stores that requirement for the stack. Call it again right before each Job, because
// another launch may have changed the requirement meanwhile.
func (r *Request) CheckApproval(ctx context.Context, d launch.Desired) error {
	if r.requiresApproval && !r.DryRun {
		if err := r.requirement().Set(ctx); err != nil {
			return err
		}
	}
	changes := d.Op == naming.Apply || d.Op == naming.Destroy
	if !changes || isReviewed(d) {
		return nil
	}
	stored, err := r.requirement().Read(ctx)
	if stored != "" || r.requiresApproval {
		return fmt.Errorf("%w: %w", ErrUnapproved, r.howToApprove(d.Op))
	}
	return err
}

// isReviewed reports whether somebody has read the plan of d, or will be asked to.
func isReviewed(d launch.Desired) bool { return d.Approval.ExpectPlan != "" || d.Approval.Await > 0 }

// PlanFirst is the advice of a refusal for lack of an approval. Its value is the command that makes the plan to approve.
type PlanFirst string

func (p PlanFirst) Error() string {
	return "answer on a terminal without --auto-approve, or give --approve with the hash that this prints: " + string(p)
}

func (r *Request) howToApprove(op naming.Op) PlanFirst {
	return PlanFirst(r.line(relaunch.Of(launch.Run{Op: op}, r.Command()).Plan()))
}

// takeRequirement checks a new request against the stack's requirement of approvals, and handles the flag
// --require-approval. With the value false, it arranges that a successful apply removes the requirement.
func (r *Request) takeRequirement(ctx context.Context, e Env, o *Options) error {
	r.requiresApproval = o.requireApproval
	err := r.CheckApproval(ctx, r.Object.desired)
	if errors.Is(err, ErrUnapproved) && o.op == naming.Destroy && o.image == "" {
		// Without a state no image is recorded for the advised plan, so let the launcher say what there is to destroy.
		_, unread := r.requirement().Secrets.Get(ctx, naming.StateSecret(naming.Suffix(r.Object.id), 0), metav1.GetOptions{})
		if absent.Is(unread) {
			return nil
		}
	}
	if err != nil {
		return err
	}
	if o.op == naming.Apply && !o.dryRun {
		if err := r.requirement().LabelForMove(ctx); err != nil {
			e.Say("warning: %v", err)
		}
	}
	if o.requireApproval || !o.isGiven("require-approval") {
		return nil
	}
	stored, err := r.requirement().Read(ctx)
	if stored == "" {
		return err
	}
	if o.op != naming.Apply {
		e.Say("warning: only an apply lifts --require-approval, so the stack keeps it")
		return nil
	}
	e.Say("if this apply succeeds, the stack no longer requires an approval")
	r.Object.lifts = stored
	return nil
}
