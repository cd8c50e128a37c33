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
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// awaitsAnswer reports whether a run needs the user's approval of its plan, and this command has not asked for that
// yet.
func (f *follower) awaitsAnswer(run launch.Run) bool {
	var approval launch.Approval
	// run.Approval is empty for most runs, which leaves approval zero
	_ = json.Unmarshal([]byte(run.Approval), &approval)
	return approval.Await > 0 && f.asked != run.Name && !run.Finished
}

// answer asks the user to approve the run's plan, and passes the answer to the Job as an annotation on the plan's
// Secret. It does nothing until the Job has stored the plan, or if somebody has already answered.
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
		if err == nil || absent.Is(err) { // if the Secret is gone, the next pass reports the deleted Job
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

// approves shows the plan, and reports whether the user has approved it in time. As with Terraform, only "yes" counts.
func (f *follower) approves(op naming.Op, plan review.Review) bool {
	defer f.log.hold()()
	patience := plan.AwaitedUntil.Sub(plan.Time) // both times are from the node's clock, which may differ from ours
	line, _ := f.prompt(func() { f.Screen.AskApproval(op, f.id, plan, patience) }, time.After(patience))
	if f.Answered != nil {
		f.Answered()
	}
	return strings.TrimSpace(line) == "yes"
}

// prompt shows a question, and returns the next line that the user types. answered is false if an interrupt or a value
// on the channel late comes first.
func (f *follower) prompt(show func(), late <-chan time.Time) (line string, answered bool) {
	ask := f.Ask
	if ask == nil {
		ask = f.readLine
	}
	typed, end := ask()
	defer end()
	show()
	select {
	case line = <-typed:
		f.typed = nil
		return line, true
	case <-f.Interrupts:
	case <-late:
	}
	fmt.Fprintln(f.Screen.Err)
	return "", false
}

// readLine is [Env.Ask] for a launch that has the terminal to itself. If the last question got no answer, its read is
// still pending. readLine reuses that read, so that two goroutines never read the keyboard at once.
func (f *follower) readLine() (line <-chan string, end func()) {
	if f.typed == nil {
		f.typed = make(chan string, 1)
		go func(typed chan<- string) {
			line, _ := f.keyboard.ReadString('\n')
			typed <- line
		}(f.typed)
	}
	return f.typed, func() {}
}
