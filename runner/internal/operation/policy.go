package operation

import (
	"context"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// maxPolicyNote is how many bytes of a policy's output a reviewer gets.
const maxPolicyNote = 8 << 10

// checkPolicy gives the policy the plan's JSON, which is in file. The note is for a reviewer, who may never see the log.
func (o *Operation) checkPolicy(ctx context.Context, shown *tfjson.Plan, file string) (note string, refusal *failure.Error, err error) {
	// Such a plan may show a replacement that the recovery will spare. CAPTF recovers only in the apply, which it would
	// never start after a refusal.
	if o.Op == naming.Plan && o.OffersNextPlan && o.Recovery.Due() {
		const warning = "the policy has not checked this plan, because a recovery is due: it will check the apply"
		o.Steps.Console.Warn(warning)
		return "Warning: " + warning + "\n\n", nil, nil
	}
	said, refusal, err := o.Steps.CheckPolicy(ctx, o.Approval.Policy, file, o.Dir.Temp())
	if refusal != nil {
		note = "The policy has refused this plan.\n\n"
	}
	if said != "" { // the bars keep its lines from passing for a part of the diff
		note += "The policy says:\n| " + strings.ReplaceAll(result.Abridge(said, maxPolicyNote), "\n", "\n| ") + "\n\n"
	}
	if warning := o.Root.WarnOfNesting(shown); warning != "" {
		note += "Warning: " + warning + "\n\n"
	}
	return note, refusal, err
}
