// Package successor lets a launch go on in another Job after Kubernetes has taken its pod away.
//
// A launch is one run of captf launch, and a successor is the Job that replaces an interrupted Job of it. A watcher is
// any command that follows the Job, such as captf launch attach. The handover is a Secret in which the runner records,
// before it changes anything, whether a retry is safe. A tick is the string that identifies a run: the launcher starts
// only one Job for each tick.
//
// Each Job of captf launch carries its [Launch], and its config Secrets have its files. So any watcher can start the
// successor. All watchers derive the same tick for it, so only one Job is created.
package successor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/kube/jobspec"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Annotations of a Job.
const (
	// annotationLaunch is the [Launch] as JSON.
	annotationLaunch = "captf.io/launch"
	// annotationClaimed is set to "true" on a Job once a command is about to create its successor.
	annotationClaimed = "captf.io/successor-claimed"
)

// maxLaunch is the size in bytes up to which a [Launch] is stored on its Job. It leaves room for the other annotations.
// Only a very large --job-patch exceeds it.
const maxLaunch = 128 << 10

// Launch holds the settings that a Job was built from, so that another command can build its successor. It is stored in
// an annotation of the Job, and has no secret that the Job's spec does not show.
type Launch struct {
	Desired  launch.Desired
	Template launch.Template
	// Retry is the number of Jobs of this launch that came before this one. Retries is the limit for Retry, from
	// --retries.
	Retry, Retries int
}

func (l Launch) mark(job *batchv1.Job) {
	if len(l.Template.Patch) > 0 {
		// parsing drops the patch's comments, which the Job's spec does not show
		patch, err := jobspec.ParsePatch(l.Template.Patch)
		if err != nil {
			return
		}
		l.Template.Patch = patch
	}
	text, _ := json.Marshal(l) // cannot fail for these types
	if len(text) <= maxLaunch {
		job.Annotations[annotationLaunch] = string(text)
	}
}

// launchOf decodes the [Launch] in a Job's annotation. It returns nil if there is none, or if it has a field that this
// version does not know, because a successor would silently lose that setting.
func launchOf(job *batchv1.Job) *Launch {
	decoder := json.NewDecoder(strings.NewReader(job.Annotations[annotationLaunch]))
	decoder.DisallowUnknownFields()
	var stored struct {
		Launch
		Template struct {
			launch.Template
			StopOnUnknown bool // how earlier releases have stored --on-unknown stop
		}
	}
	if err := decoder.Decode(&stored); err != nil {
		return nil
	}
	l := stored.Launch
	l.Template = stored.Template.Template
	if stored.Template.StopOnUnknown {
		l.Template.OnUnknown = naming.OnUnknownStop
	}
	return &l
}

// retryMark separates the parts of a successor's tick: the tick of the launch's first Job, and the number of the retry.
const retryMark = "/retry-"

func firstTick(tick string) string {
	first, _, _ := strings.Cut(tick, retryMark)
	return first
}

func (l Launch) nextTick() string {
	return fmt.Sprintf("%s%s%d", firstTick(l.Desired.Tick), retryMark, l.Retry+1)
}

// SameLaunch reports whether two Jobs of a stack belong to one run of captf launch, as its first Job or as retries.
func SameLaunch(a, b *batchv1.Job) bool {
	if a.Annotations[annotationLaunch] == "" {
		return a.UID == b.UID
	}
	return firstTick(a.Annotations[launch.AnnotationTick]) == firstTick(b.Annotations[launch.AnnotationTick])
}

// First wraps the stack of a command line for the launcher, so that its first Job can get up to Retries successors.
type First struct {
	launch.Completer
	Retries int
}

// Complete returns the wrapped object's template and files. It changes the template so that the Job records its
// [Launch], and the runner records whether a retry is safe.
func (f First) Complete(last *launch.Record, now *state.Summary) (launch.Template, map[string][]byte, error) {
	t, files, err := f.Completer.Complete(last, now)
	if err != nil {
		return t, nil, err
	}
	// The handover is the runner's record of whether a retry is safe. An apply or a destroy needs it even with
	// --retries 0, because a Job queue may give the same Job a second pod.
	op := f.Desired().Op
	t.KeepHandover = op == naming.Apply || op == naming.Destroy || (f.Retries > 0 && Repeats(op))
	l := Launch{Desired: f.Desired(), Template: t, Retries: f.Retries}
	t.Adjust = func(job *batchv1.Job) {
		if l.Template.Adjust != nil {
			l.Template.Adjust(job)
		}
		l.mark(job)
	}
	return t, files, nil
}

// Next is the object that the launcher is given to create the successor of an interrupted Job.
type Next struct {
	Launch   Launch
	id       naming.Object
	previous *batchv1.Job
	files    map[string][]byte
}

func (n *Next) Identity() naming.Object           { return n.id }
func (n *Next) Reference() corev1.ObjectReference { return corev1.ObjectReference{} }
func (n *Next) Desired() launch.Desired           { return n.Launch.Desired }
func (n *Next) Template() launch.Template         { return n.Launch.Template }

// Files always fails. The launcher never calls it, because it gets the files from [Next.Complete].
func (n *Next) Files(context.Context) (map[string][]byte, error) { return nil, errors.ErrUnsupported }

// Complete returns the template and the files of the previous Job, and copies its annotations about the command. It
// ignores the record of the last apply, because the first Job's template already has the defaults from there.
func (n *Next) Complete(*launch.Record, *state.Summary) (launch.Template, map[string][]byte, error) {
	t := n.Launch.Template
	t.Adjust = func(job *batchv1.Job) {
		n.Launch.mark(job)
		for _, key := range []string{jobmark.Command, jobmark.Note, jobmark.Warning, jobmark.Provisional, jobmark.Commit, jobmark.LocalChanges, requirement.AnnotationLifts} {
			if n.previous.Annotations[key] != "" {
				job.Annotations[key] = n.previous.Annotations[key]
			}
		}
	}
	return t, n.files, nil
}
