package reader

import (
	"context"
	"log/slog"
	"time"

	"github.com/go-logr/logr"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"github.com/captf/captf-runner/internal/stored/label"
	"github.com/captf/captf-runner/runner/naming"
)

// Timing says how far a watch is trusted.
type Timing struct {
	// Patience is how long a list waits for a watch that is known to be behind.
	Patience time.Duration
	// Lifetime is how long the API server is asked to keep one watch request open, in whole seconds.
	// A request that is still open after half as long again has stalled.
	Lifetime time.Duration
}

// WatchOptions says what to watch.
type WatchOptions struct {
	Timing
	Namespace string
	// Booked reports whether the launcher is done with a Job. The watch then drops the Job's spec, to save memory.
	Booked func(*batchv1.Job) bool
	// JobChanged is called with a Job that has appeared, finished or gone, once the lists show that.
	JobChanged func(*batchv1.Job)
	// StateDeleted is called with the suffix of a state that has lost a Secret.
	StateDeleted func(suffix string)
	Log          *slog.Logger
}

// Watch has a namespace's Jobs, their pods, and the names and labels of its Secrets in memory. It is safe
// for concurrent use.
type Watch struct {
	jobs    *informer[*batchv1.Job]
	pods    *informer[*corev1.Pod]
	secrets *informer[*metav1.PartialObjectMetadata]
}

// StartWatch returns a watch that is kept up to date until ctx ends. It fails if a first list or watch
// request does. The caller must end ctx then, too.
func StartWatch(ctx context.Context, config *rest.Config, o WatchOptions) (*Watch, error) {
	typed, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	untyped, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	w := &Watch{
		jobs: &informer[*batchv1.Job]{
			Timing: o.Timing, resource: "jobs", selector: label.AllJobs,
			client:   clientOf(typed.BatchV1().Jobs(o.Namespace)),
			indexers: cache.Indexers{naming.LabelOwnerName: byLabel(naming.LabelOwnerName), indexRunning: byRunning},
			handler:  jobHandler(o.JobChanged),
			trim: func(job *batchv1.Job) {
				if o.Booked(job) {
					job.Spec = batchv1.JobSpec{}
				}
			},
		},
		pods: &informer[*corev1.Pod]{
			Timing: o.Timing, resource: "pods", selector: label.Managed,
			client:   clientOf(typed.CoreV1().Pods(o.Namespace)),
			indexers: byLabels(naming.LabelOwnerName),
			trim:     func(pod *corev1.Pod) { pod.Spec = corev1.PodSpec{RestartPolicy: pod.Spec.RestartPolicy} },
		},
		secrets: &informer[*metav1.PartialObjectMetadata]{
			// no selector: a Secret that gets in the way of a state need not have our labels
			Timing: o.Timing, resource: "secrets",
			client:   clientOf(untyped.Resource(corev1.SchemeGroupVersion.WithResource("secrets")).Namespace(o.Namespace)),
			indexers: byLabels(naming.LabelOwnerName, naming.LabelStateSuffix, naming.LabelCopySuffix, naming.LabelRescue),
			handler:  stateHandler(o.StateDeleted),
			trim: func(s *metav1.PartialObjectMetadata) {
				s.Annotations = nil // kubectl apply copies the Secret's data into an annotation
				s.OwnerReferences = nil
			},
		},
	}
	ctx = logr.NewContextWithSlogLogger(ctx, o.Log) // the informers log there
	for _, start := range []func(context.Context) error{w.pods.start, w.secrets.start, w.jobs.start} {
		if err := start(ctx); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// indexRunning is the index that finds the few running Jobs, and its only value.
const indexRunning = "running"

func byRunning(item any) ([]string, error) {
	if runs(item.(*batchv1.Job)) {
		return []string{indexRunning}, nil
	}
	return nil, nil
}

// running returns the Jobs that have not finished, and false if they are not known. w may be nil.
func (w *Watch) running(ctx context.Context) ([]*batchv1.Job, bool) {
	if w == nil {
		return nil, false
	}
	jobs, err := w.jobs.indexed(ctx, indexRunning, indexRunning)
	return jobs, err == nil
}

// jobHandler calls changed with each Job that has appeared, finished or gone.
func jobHandler(changed func(*batchv1.Job)) cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{
		AddFunc: func(item any) { changed(item.(*batchv1.Job)) },
		UpdateFunc: func(old, item any) {
			was := old.(*batchv1.Job)
			is := item.(*batchv1.Job)
			if was.UID != is.UID || runs(was) != runs(is) {
				changed(is)
			}
		},
		DeleteFunc: onDelete(changed),
	}
}

// stateHandler calls deleted with the suffix of each state that has lost a Secret.
func stateHandler(deleted func(suffix string)) cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{DeleteFunc: onDelete(func(secret *metav1.PartialObjectMetadata) {
		suffix := secret.Labels[naming.LabelStateSuffix]
		_, isChunk := naming.StatePart(suffix, secret.Name)
		if isChunk {
			deleted(suffix)
		}
	})}
}

// onDelete returns an informer's DeleteFunc that calls deleted with the object. That includes a deletion which the
// watch has missed, and which only a new list has shown.
func onDelete[T object](deleted func(T)) func(any) {
	return func(item any) {
		missed, ok := item.(cache.DeletedFinalStateUnknown)
		if ok {
			item = missed.Obj
		}
		last, ok := item.(T)
		if ok {
			deleted(last)
		}
	}
}
