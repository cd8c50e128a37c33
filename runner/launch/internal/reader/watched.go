package reader

import (
	"context"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/label"
	"github.com/captf/captf-runner/runner/naming"
)

// watched is the [Reader] that takes its lists from a [Watch].
type watched struct {
	session *Session
	watch   *Watch
	object  naming.Object
	secrets *watchedSecrets
}

func newWatched(s *Session) watched {
	return watched{session: s, watch: s.watch, object: s.live.object, secrets: &watchedSecrets{
		Secrets: s.live.clients.Secrets, informer: s.watch.secrets, suffix: naming.Suffix(s.live.object),
		cached: s.secrets, written: map[string]string{},
	}}
}

func (w watched) Clients() Clients {
	c := w.session.live.clients
	c.Secrets = w.secrets
	return c
}

func (w watched) Jobs(ctx context.Context) ([]*batchv1.Job, error) {
	jobs, err := ownedBy(ctx, w.object, w.watch.jobs)
	return slices.DeleteFunc(jobs, func(job *batchv1.Job) bool { return slices.Contains(w.session.deleted, job.UID) }), err
}

func (w watched) Pods(ctx context.Context) ([]*corev1.Pod, error) {
	return ownedBy(ctx, w.object, w.watch.pods)
}

func ownedBy[T object](ctx context.Context, o naming.Object, from *informer[T]) ([]T, error) {
	text, err := label.Selector(o)
	if err != nil {
		return nil, err
	}
	selector, err := labels.Parse(text)
	if err != nil {
		return nil, err
	}
	return from.matching(ctx, selector)
}

func (w watched) MayHaveState(ctx context.Context) bool {
	found, err := w.watch.secrets.matching(ctx, labels.SelectorFromSet(naming.StateSelector(naming.Suffix(w.object))))
	return err != nil || len(found) > 0
}

func (w watched) RequireLive() error { return ErrUnproven }

func (w watched) RequireSecret(ctx context.Context, name string) error {
	if !w.watch.secrets.has(ctx, w.object.Namespace, name) {
		return ErrUnproven
	}
	return nil
}

func (w watched) Confirm(ctx context.Context) error { return w.secrets.confirm(ctx) }

func (w watched) NoticesChanges() bool { return !w.secrets.unconfirmable }

// trackedJobs is a client for Jobs that tells the session about each write, so that every later list from the watch
// shows that write.
type trackedJobs struct {
	Jobs
	session *Session
}

func (j trackedJobs) Create(ctx context.Context, job *batchv1.Job, opts metav1.CreateOptions) (*batchv1.Job, error) {
	return j.wrote(j.Jobs.Create(ctx, job, opts))
}

func (j trackedJobs) Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*batchv1.Job, error) {
	return j.wrote(j.Jobs.Patch(ctx, name, pt, data, opts, subresources...))
}

func (j trackedJobs) wrote(job *batchv1.Job, err error) (*batchv1.Job, error) {
	if err == nil {
		j.session.watch.jobs.expect(job.ResourceVersion)
	}
	return job, err
}

// Delete deletes a Job. Later lists from the watch leave the Job out at once only if opts has its UID as a
// precondition.
func (j trackedJobs) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	err := j.Jobs.Delete(ctx, name, opts)
	gone := err == nil || absent.Is(err) || apierrors.IsConflict(err)
	if gone && opts.Preconditions != nil && opts.Preconditions.UID != nil {
		j.session.deleted = append(j.session.deleted, *opts.Preconditions.UID)
	}
	return err
}
