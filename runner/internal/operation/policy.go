package operation

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// maxPolicyNote is how many bytes of a policy's output a reviewer gets.
const maxPolicyNote = 8 << 10

// policyGuard gives the JSON of each plan with changes to the policy.
func policyGuard() guard {
	return guard{
		subject: "the policy",
		ops:     []naming.Op{naming.Apply, naming.Destroy, naming.Plan},
		asks:    func(r Request) need { return needsReview.when(r.Approval.Policy != "") },
		judge:   judgePolicy,
	}
}

func judgePolicy(ctx context.Context, o *Operation, p *madePlan) (v verdict, err error) {
	if o.Approval.Policy == "" {
		return v, nil
	}
	shown, err := p.read(ctx)
	if err != nil {
		return v, err
	}
	// A wrapper around the runtime may have hidden the exit code 2.
	if p.hasChanges = p.hasChanges || len(plan.Summarise(shown).Resources) > 0; !p.hasChanges {
		return v, nil
	}
	// Such a plan may show a replacement that the recovery will spare. CAPTF recovers only in the apply, which it would
	// never start after a refusal.
	if o.Op == naming.Plan && o.UnderCAPTF && o.Recovery.Due() {
		const warning = "the policy has not checked this plan, because a recovery is due: it will check the apply"
		o.Steps.Console.Warn(warning)
		return verdict{note: "Warning: " + warning + "\n\n"}, nil
	}
	said, refusal, err := o.Steps.CheckPolicy(ctx, o.Approval.Policy, p.document(), o.Dir.Temp())
	if refusal != nil {
		v = verdict{refusal: refusal, weight: forbids, note: "The policy has refused this plan.\n\n"}
	}
	if said != "" { // the bars keep its lines from passing for a part of the diff
		v.note += "The policy says:\n| " + strings.ReplaceAll(result.Abridge(said, maxPolicyNote), "\n", "\n| ") + "\n\n"
	}
	if warning := o.Root.WarnOfNesting(shown); warning != "" {
		v.note += "Warning: " + warning + "\n\n"
	}
	return v, err
}
