package main

import (
	"cmp"
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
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

// wrappedRows returns the second table of captf status, with a row for each wrapped state that is interrupted or asks,
// and that no pod works on. JSON and YAML have only stacks, so for those it prints a note about each such state.
// listed has the states that have a row already, as NAMESPACE/SUFFIX, and gets the new ones.
func (a *app) wrappedRows(ctx context.Context, cl *cluster, out *output, listed map[string]bool) (rows [][]string, _ error) {
	for _, label := range []string{naming.LabelJournal, approval.Label} {
		secrets, err := cl.inventory().Secrets(ctx, label)
		if err != nil {
			return nil, err
		}
		for _, secret := range secrets {
			b := bareState{cl.in(secret.Namespace), secret.Labels[label]}
			key, command := secret.Namespace+"/"+b.suffix, b.command("state recover")
			if listed[key] {
				continue
			}
			f, _, err := readFacts(ctx, b.records(), nil)
			location := cmp.Or(locationOf(f), b.elsewhere())
			// A journal that cannot be read counts as an interruption, because it would not exist after an undisturbed run.
			if location == "" || err == nil && !isUnsettled(f) || b.hasLivePod(ctx) {
				continue
			}
			if out.format != "" {
				a.note("note: a run under wrap was interrupted, or asks a question (" + location + "): `" + command + "`")
			}
			status := "interrupted"
			if slices.ContainsFunc(f.All(), func(q question.Question) bool { return q.Blocks }) {
				status = "needs an answer"
			} else if f.StopHasAnswer() {
				status, command = "answered", "run the Job again, or look first: "+command
			}
			rows = append(rows, []string{location, status, command})
			listed[key] = true
		}
	}
	return rows, nil
}

// locationOf returns the location that a run under wrap has stored. It returns "" for any other state.
func locationOf(f question.Facts) string { return cmp.Or(f.Journal.Location, f.Approvals.Location) }

// isUnsettled reports whether a run has been interrupted or has asked, and the next run has yet to deal with that. The
// error alone does not show that, because the note of a saved plan keeps it after the last answer.
func isUnsettled(f question.Facts) bool {
	return f.Journal.Pending() || f.Approvals.Unjudged() || f.Error != nil && len(f.All()) > 0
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
