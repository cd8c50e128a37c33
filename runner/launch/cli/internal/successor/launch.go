// Package successor lets a launch go on in another Job after Kubernetes has taken its pod away.
//
// Each Job of captf launch carries its [Launch], and its config Secrets have its files. So whoever watches a Job can
// start its successor. All watchers derive the same tick for that, and the launcher starts one Job for a tick.
package successor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/requirement"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/launch/internal/jobspec"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Annotations of a Job.
const (
	// annotationLaunch is the [Launch] as JSON.
	annotationLaunch = "captf.io/launch"
	// annotationClaimed is "true" once a watcher is about to create the Job's successor.
	annotationClaimed = "captf.io/successor-claimed"
)

// maxLaunch leaves room for the other annotations. Only a very large --job-patch exceeds it.
const maxLaunch = 128 << 10

// Launch is what a Job was built from. It holds no secret that the Job's spec does not show.
type Launch struct {
	Desired  launch.Desired
	Template launch.Template
	// Retry is the number of Jobs that came before this one, and Retries is its limit.
	Retry, Retries int
}

func (l Launch) mark(job *batchv1.Job) {
	if len(l.Template.Patch) > 0 {
		patch, err := jobspec.ParsePatch(l.Template.Patch) // which leaves out the comments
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

// launchOf returns nil if the Job has no launch, or one with a setting that this version would drop.
func launchOf(job *batchv1.Job) *Launch {
	decoder := json.NewDecoder(strings.NewReader(job.Annotations[annotationLaunch]))
	decoder.DisallowUnknownFields()
	var l Launch
	if err := decoder.Decode(&l); err != nil {
		return nil
	}
	return &l
}

// retryMark follows the tick of a launch's first Job in the ticks of the others.
const retryMark = "/retry-"

func firstTick(tick string) string {
	first, _, _ := strings.Cut(tick, retryMark)
	return first
}

func (l Launch) nextTick() string {
	return fmt.Sprintf("%s%s%d", firstTick(l.Desired.Tick), retryMark, l.Retry+1)
}

// SameLaunch reports whether two Jobs of a stack go back to one command.
func SameLaunch(a, b *batchv1.Job) bool {
	if a.Annotations[annotationLaunch] == "" {
		return a.UID == b.UID
	}
	return firstTick(a.Annotations[launch.AnnotationTick]) == firstTick(b.Annotations[launch.AnnotationTick])
}

// First is the object of a command line, whose Job may have this many successors.
type First struct {
	launch.Completer
	Retries int
}

// Complete adds what a successor needs to the Job.
func (f First) Complete(last *launch.Record, now *state.Summary) (launch.Template, map[string][]byte, error) {
	t, files, err := f.Completer.Complete(last, now)
	if err != nil {
		return t, nil, err
	}
	// An apply or a destroy needs the handover even without retries, because a queue may give its Job a second pod.
	op := f.Desired().Op
	if op == naming.Apply || op == naming.Destroy || (f.Retries > 0 && Repeats(op)) {
		t.Env = append(slices.Clip(t.Env), corev1.EnvVar{Name: runflag.KeepHandover.Env(), Value: "true"})
	}
	l := Launch{Desired: f.Desired(), Template: t, Retries: f.Retries}
	t.Adjust = func(job *batchv1.Job) {
		if l.Template.Adjust != nil {
			l.Template.Adjust(job)
		}
		l.mark(job)
	}
	return t, files, nil
}

// Next is the object whose Job succeeds another.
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

// Files is never needed, since there is Complete.
func (n *Next) Files(context.Context) (map[string][]byte, error) { return nil, errors.ErrUnsupported }

// Complete takes nothing from the last apply, because the first Job has done that.
func (n *Next) Complete(*launch.Record, *state.Summary) (launch.Template, map[string][]byte, error) {
	t := n.Launch.Template
	t.Adjust = func(job *batchv1.Job) {
		n.Launch.mark(job)
		for _, key := range []string{jobmark.Command, jobmark.Note, jobmark.Commit, jobmark.LocalChanges, requirement.AnnotationLifts} {
			if n.previous.Annotations[key] != "" {
				job.Annotations[key] = n.previous.Annotations[key]
			}
		}
	}
	return t, n.files, nil
}
