package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/review"
)

const defaultAnswerTimeout = 10 * time.Minute

// await returns how long the Job waits for an answer to its plan, or 0 if nobody is asked.
func (o *options) await(terminal bool) (time.Duration, error) {
	switch {
	case !terminal || !o.changes() || o.autoApprove || o.approve != "":
		return 0, nil
	case o.detach:
		return 0, cmdline.Usagef("on a terminal %s asks before it changes anything, which --detach cannot: add --auto-approve, or --approve HASH", o.op)
	}
	return o.answerTimeout, nil
}

// awaitsAnswer reports whether a run may still ask its question.
func (f *follower) awaitsAnswer(run launch.Run) bool {
	var approval launch.Approval
	_ = json.Unmarshal([]byte(run.Approval), &approval) // it is empty for most runs
	return approval.Await > 0 && f.asked != run.Name && !run.Finished
}

// answer shows the plan that a run is waiting with, once there is one, and hands on what the person says.
func (f *follower) answer(ctx context.Context, run launch.Run) error {
	secrets, name := f.launcher.Clients.Secrets, naming.PlanSecret(run.Name)
	secret, err := secrets.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) || err != nil && passing(err) {
		return nil
	}
	var plan review.Review
	if err == nil {
		plan, err = review.FromData(secret.Data)
	}
	if err != nil {
		return fmt.Errorf("read the plan of job %s: %w", run.Name, err)
	}
	if plan.AwaitedUntil.IsZero() || secret.Annotations[naming.AnnotationAnswer] != "" {
		return nil
	}
	if f.asked = run.Name; !f.Terminal {
		f.say("job %s waits for an approval, which only a terminal can give", run.Name)
		return nil
	}
	answer := "no"
	if f.approves(run.Op, plan) {
		answer = plan.Hash
	}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, naming.AnnotationAnswer, answer)
	for {
		_, err := secrets.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		if err == nil || absent.Is(err) { // the next pass tells that the Job is gone
			return nil
		}
		if !passing(err) || time.Now().After(plan.AwaitedUntil) {
			return fmt.Errorf("answer job %s, which changes nothing without an answer: %w", run.Name, err)
		}
		f.once("%v; trying again", err)
		if done, err := f.pause(ctx); done || err != nil {
			return err
		}
	}
}

// approves asks. As with Terraform, only yes is a yes.
func (f *follower) approves(op naming.Op, plan review.Review) bool {
	defer f.log.hold()()
	fmt.Fprintf(f.Err, "\n%s\n\n", review.Text(plan.Diff, table.Colourful(f.Err)))
	if plan.Commit != "" {
		f.say("commit: %s", plan.Commit)
	}
	f.say("plan: %s", plan.Summary)
	patience := plan.AwaitedUntil.Sub(plan.Time) // the clock of the node may differ
	fmt.Fprintf(f.Err, "%s %s with this plan? Only yes is accepted, within %s: ", op, table.Printable(target(f.object)), patience)
	line, _ := f.readLine(time.After(patience))
	return strings.TrimSpace(line) == "yes"
}
