package launch

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/review"
)

// follow adds to the decision whose run the pass waits for, unless that is its own, and whether the run
// is itself waiting for a person.
func (p *pass) follow(ctx context.Context) {
	d := &p.report.Decision
	if d.Run == nil {
		return
	}
	ownsRun := p.ref.UID != "" && d.Run.Owner.UID == p.ref.UID
	if ownsRun || d.Run.same(p.seen.Desired) {
		return
	}
	run := store.RunOf(p.workloads[d.Run.Name].job)
	if run.Who != "" {
		d.Message += "; " + run.Who + " has started it"
	}
	if run.Note != "" {
		d.Message += "; its note is: " + run.Note
	}
	if run.Asks && !d.Run.Finished && p.awaitsAnswer(ctx, run.Job) {
		d.Message += "; it waits for an answer to its plan"
	}
}

// awaitsAnswer reports false if that cannot be seen.
func (p *pass) awaitsAnswer(ctx context.Context, job string) bool {
	secret, err := p.Launcher.Clients.Secrets.Get(ctx, naming.PlanSecret(job), metav1.GetOptions{})
	if err != nil {
		return false
	}
	plan, err := review.FromData(secret.Data)
	return err == nil && !plan.AwaitedUntil.IsZero() && secret.Annotations[naming.AnnotationAnswer] == ""
}
