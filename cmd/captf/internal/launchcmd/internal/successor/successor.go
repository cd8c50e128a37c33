package successor

import (
	"context"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// PassTimeout limits one call of [launch.Launcher.Pass], with all its requests. [Stack.Claim] and the creation of the
// successor happen in the same call, so a cancel has to wait no longer than this for a claimed successor.
const PassTimeout = 30 * time.Second

// Of returns the successor of a Job if it is among jobs, or else nil.
func Of(job *batchv1.Job, jobs []*batchv1.Job) *batchv1.Job {
	l := launchOf(job)
	if l == nil {
		return nil
	}
	for _, other := range jobs {
		if other.Annotations[launch.AnnotationTick] == l.nextTick() {
			return other
		}
	}
	return nil
}

// Claimed reports whether a command has called [Stack.Claim] for the Job, and so is creating its successor or has done
// so.
func Claimed(job *batchv1.Job) bool { return job.Annotations[annotationClaimed] != "" }

// Find returns the successor of a run whose outcome is recorded. That is a Job if another command has already created
// it, and otherwise the [Next] to give to the launcher. watched is true if the caller has seen the launch running. The
// error is a [*Refusal] if there must be no successor.
func (s Stack) Find(ctx context.Context, run launch.Run, watched bool) (*batchv1.Job, *Next, error) {
	jobs, err := s.Jobs(ctx)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(jobs, func(j *batchv1.Job) bool { return store.RunOf(j).UID == string(run.UID) })
	if i < 0 {
		return nil, nil, errDeleted
	}
	job := jobs[i]
	existing := Of(job, jobs)
	if existing != nil {
		return existing, nil, nil
	}
	f, err := s.gather(ctx, job, jobs)
	if err != nil {
		return nil, nil, err
	}
	f.outcome = *run.Outcome
	f.watched = watched
	next, refusal := decide(f)
	if refusal != nil {
		return nil, nil, refusal
	}
	files, err := s.files(ctx, job)
	if absent.Is(err) {
		return nil, nil, &Refusal{Why: "the Secrets with its root are gone"}
	}
	if err != nil {
		return nil, nil, err
	}
	return nil, &Next{Launch: next, id: s.ID, previous: job, files: files}, nil
}

var errDeleted = &Refusal{Why: "its job was deleted"}

func (s Stack) gather(ctx context.Context, job *batchv1.Job, jobs []*batchv1.Job) (f facts, err error) {
	f.launch = launchOf(job)
	_, f.copied = store.OriginalOf(job)
	f.cancelled = job.Annotations[jobmark.Cancelled] != ""
	f.later, err = s.laterWriter(ctx, job, jobs)
	if err != nil {
		return f, err
	}
	f.approved, f.declined, err = s.Approval(ctx, job)
	if err != nil {
		return f, err
	}
	f.handover, err = s.handover(ctx, job)
	return f, err
}

// laterWriter returns the name of a Job that started after job and may have changed the stack: an apply, a destroy, a
// restore or an edit of the state. It returns "" if there is none, or if job already has a successor.
func (s Stack) laterWriter(ctx context.Context, job *batchv1.Job, jobs []*batchv1.Job) (string, error) {
	later, err := s.RunsAfter(ctx, job, jobs)
	if err != nil {
		return "", err
	}
	for _, run := range later {
		if !mayWrite(run, jobs) {
			continue
		}
		// This run may be the successor itself, which another command has created since jobs was listed. So list again.
		jobs, err = s.Jobs(ctx)
		if err != nil || Of(job, jobs) != nil {
			return "", err
		}
		return run.Job, nil
	}
	return "", nil
}

// mayWrite reports whether a run may have changed resources or edited the state. For an exec that depends on its
// command, which only its Job records, so an exec whose Job is gone counts as a write.
func mayWrite(run history.Run, jobs []*batchv1.Job) bool {
	if run.Op != naming.Exec {
		return run.Op == naming.Apply || run.Op == naming.Destroy || run.Op == naming.Restore
	}
	i := slices.IndexFunc(jobs, func(j *batchv1.Job) bool { return store.RunOf(j).UID == run.UID })
	if i < 0 {
		return true
	}
	command, err := statecmd.Of(run.Op, launch.ScopeOf(jobs[i]))
	return err != nil || command.Edits
}

// Claim marks the previous Job to say that its successor is about to be created. Call it in the launcher's pass that
// creates the successor, because the launcher may have waited for other Jobs since [Stack.Find]. The error is a
// [*Refusal] if the Job was cancelled or deleted meanwhile, or a later Job may have changed the stack. The pass itself
// notices a Job that appears after the claim.
//
// A claim and a cancel both annotate the same Job. So either the claim sees the cancel, or the cancel sees the claim
// and waits for the successor.
func (s Stack) Claim(ctx context.Context, next *Next) error {
	jobs, err := s.Jobs(ctx)
	if err != nil {
		return err
	}
	var f facts
	f.later, err = s.laterWriter(ctx, next.previous, jobs)
	if err != nil {
		return err
	}
	if f.later != "" {
		return refuseOverruled(f)
	}
	marked, err := s.Mark(ctx, next.previous, annotationClaimed)
	if absent.Is(err) {
		return errDeleted
	}
	if err != nil {
		return err
	}
	f.cancelled = marked.Annotations[jobmark.Cancelled] != ""
	if f.cancelled {
		return refuseOverruled(f)
	}
	return nil
}
