package main

import (
	"cmp"
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A wrapped state is one that Jobs under captf-runner wrap work on. It belongs to no stack, so captf knows it only from
// its journal, its record of interrupted updates and its Leases.

// wrapSuffix matches the suffix that wrap gives a state outside the cluster. It ends with the kind of the backend.
var wrapSuffix = lazyregexp.New(`^wrap-[0-9a-f]{16}-(\w+)$`)

// elsewhere says where a wrapped state is, as far as its suffix shows that. It returns "" for a state in Secrets.
func (b bareState) elsewhere() string {
	if m := wrapSuffix().FindStringSubmatch(b.suffix); m != nil {
		return "the state and its real lock are in the " + m[1] + " backend"
	}
	return ""
}

// noteWrappedStates prints a note about each wrapped state that is interrupted or asks. isListed is as in
// [app.noteBareStates].
func (a *app) noteWrappedStates(ctx context.Context, cl *cluster, isListed func(namespace, suffix string) bool) error {
	seen := map[string]bool{}
	for _, label := range []string{naming.LabelJournal, approval.Label} {
		secrets, err := cl.inventory().Secrets(ctx, label)
		if err != nil {
			return err
		}
		for _, secret := range secrets {
			b := bareState{cl.in(secret.Namespace), secret.Labels[label]}
			command := b.command("state recover")
			if seen[command] || isListed(secret.Namespace, b.suffix) {
				continue
			}
			seen[command] = true
			if location := b.interruptedAt(ctx); location != "" && !b.hasLivePod(ctx) {
				a.note("note: a run under wrap was interrupted, or asks a question (" + location + "): `" + command + "`")
			}
		}
	}
	return nil
}

// interruptedAt returns the location of a wrapped state that is interrupted or asks, and otherwise "". A journal that
// cannot be read counts as an interruption, because it would not exist after an undisturbed run.
func (b bareState) interruptedAt(ctx context.Context) string {
	j, err := b.cl.Journal(b.suffix).Read(ctx)
	ledger, _ := store.Store{Secrets: b.cl.Secrets}.Approvals(b.suffix).Read(ctx)
	if j.Pending() || ledger.Unjudged() || cmp.Or(j.Error, ledger.Error) != nil || err != nil {
		return cmp.Or(j.Location, ledger.Location, b.elsewhere())
	}
	return ""
}

// hasLivePod reports whether a pod is known to work on the state. One that does so in an init container is Pending.
func (b bareState) hasLivePod(ctx context.Context) bool {
	turn, _ := podlease.Read(ctx, b.cl.Leases, b.suffix) // the client refuses an empty name without a request
	pod, err := b.cl.Pods.Get(ctx, turn.Pod, metav1.GetOptions{})
	return err == nil && (pod.Status.Phase == corev1.PodRunning || pod.Status.Phase == corev1.PodPending)
}

// wrappedWords replaces the advice that needs a stack, a log or captf-runner run.
var wrappedWords = strings.NewReplacer(
	seeDoctor, "",
	seeLog, "--import or --dismiss it",
	" with captf launch exec", "",
	"with exec untaint", "with untaint",
	"run the operation recover with", "run a plan with -out on",
)

// explainWrapped stands in for the doctor and the log, which a wrapped state lacks. For a create that has stopped the
// last run, it prints the question with its answers. For an update, it returns the advice for its row. The parameter
// asked is the error of that run, or nil.
func (a *app) explainWrapped(b bareState, q question.Question, asked *result.Error) (next string) {
	if q.IsCreate && q.Blocks {
		a.note(wrappedWords.Replace(q.Statement(q.Why)))
		for _, answer := range q.Answers() {
			if answer.Flags != "" { // otherwise it is an untaint, which the row advises
				a.note("  " + answer.Text + ": " + b.command("state recover", answer.Flags))
			}
		}
	}
	if stop := cause.Decode(cmp.Or(asked, &result.Error{}).Cause); stop != nil {
		for _, o := range stop.Objects {
			if o.Kind == cause.HelmPending && o.Address == q.Name { // several releases may share a masked address
				next += advice.HelmLock(o) + "; then "
			}
		}
	}
	// A dismissal would leave a release locked, or keep the next run from checking an update that none has seen yet.
	if next != "" || !q.IsOpen && q.Why == "" {
		return next + "run the Job again"
	}
	return q.Text
}
