package follow

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/review"
)

// awaitsAnswer reports whether a run may still ask its question.
func (f *follower) awaitsAnswer(run launch.Run) bool {
	var approval launch.Approval
	_ = json.Unmarshal([]byte(run.Approval), &approval) // it is empty for most runs
	return approval.Await > 0 && f.asked != run.Name && !run.Finished
}

// answer shows the plan that a run is waiting with, once there is one, and hands on what the person says.
func (f *follower) answer(ctx context.Context, run launch.Run) error {
	secrets := f.launcher.Clients.Secrets
	name := naming.PlanSecret(run.Name)
	secret, err := secrets.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) || (err != nil && Transient(err)) {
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
	f.asked = run.Name
	if !f.Terminal {
		f.Screen.Say("job %s waits for an approval, which only a terminal can give", run.Name)
		return nil
	}
	answer := "no"
	if f.approves(run.Op, f.withWholeDiff(ctx, name, plan)) {
		answer = plan.Hash
	}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, naming.AnnotationAnswer, answer)
	for {
		_, err := secrets.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		if err == nil || absent.Is(err) { // the next pass tells that the Job is gone
			return nil
		}
		if !Transient(err) || time.Now().After(plan.AwaitedUntil) {
			return fmt.Errorf("answer job %s, which changes nothing without an answer: %w", run.Name, err)
		}
		f.Screen.Once("%v; trying again", err)
		done, err := f.pause(ctx)
		if done || err != nil {
			return err
		}
	}
}

// approves asks. As with Terraform, only yes is a yes.
func (f *follower) approves(op naming.Op, plan review.Review) bool {
	defer f.log.hold()()
	patience := plan.AwaitedUntil.Sub(plan.Time) // the clock of the node may differ
	f.Screen.AskApproval(op, f.id, plan, patience)
	line, _ := f.readLine(time.After(patience))
	return strings.TrimSpace(line) == "yes"
}

// readLine returns what the person types, or false after an interrupt or once it is too late. A line
// that comes afterwards answers the next question, so there is only one reader.
func (f *follower) readLine(late <-chan time.Time) (line string, answered bool) {
	if f.typed == nil {
		f.typed = make(chan string, 1)
		go func(typed chan<- string) {
			line, _ := f.keyboard.ReadString('\n')
			typed <- line
		}(f.typed)
	}
	select {
	case line = <-f.typed:
		f.typed = nil
		return line, true
	case <-f.Interrupts:
	case <-late:
	}
	fmt.Fprintln(f.Screen.Err)
	return "", false
}
