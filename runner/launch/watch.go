package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/runner/launch/internal/index"
	"github.com/captf/captf-runner/runner/naming"
)

// labelRunning exists only in the index, which finds the few running Jobs by it.
const labelRunning = "running"

// callEvery is how often the queue is looked at without a cause: turns and reservations run out.
const callEvery = 5 * time.Second

// defaultPatience is how long a pass waits for the watch to catch up, before it makes lists instead.
const defaultPatience = 2 * time.Second

// watch is what [Launcher.Watch] keeps in memory.
type watch struct {
	jobs    *index.Index[*batchv1.Job]
	pods    *index.Index[*corev1.Pod]
	secrets *index.Index[*metav1.PartialObjectMetadata]
	wake    func(corev1.ObjectReference)
	nudged  chan struct{}
}

// Watch makes the launcher fit for many objects. Until ctx ends, it watches the namespace's Jobs,
// their pods, and the names and labels of its Secrets, so that passes need next to no lists. Leases,
// locks, their holders and the content of Secrets are still read live, and nothing is started or
// deleted on what a watch alone has shown. While a watch is broken, passes make lists.
//
// wake is called with an object that is due for a pass: one of its Jobs has appeared, finished or
// gone, or it has waited for [Launcher.MaxRunning] and its turn has come. The object may be of any
// kind that has Jobs in the namespace. wake is called concurrently, and must not block.
//
// Watch returns once the watches run. config needs the verbs list and watch on jobs, pods and secrets.
func (l *Launcher) Watch(ctx context.Context, config *rest.Config, wake func(object corev1.ObjectReference)) error {
	if l.Clients.Namespace == "" {
		return errors.New("watch: the clients have no Namespace")
	}
	ctx, stop := context.WithCancel(ctx)
	w := &watch{wake: wake, nudged: make(chan struct{}, 1)}
	err := w.open(ctx, l, config)
	if err == nil && !l.memory().watch.CompareAndSwap(nil, w) {
		err = errors.New("the launcher is watching already")
	}
	if err != nil {
		stop()
		return fmt.Errorf("watch namespace %s: %w", l.Clients.Namespace, err)
	}
	go func() {
		defer stop()
		l.callWaiting(ctx, w)
		l.memory().watch.Store(nil)
	}()
	return nil
}

func (w *watch) open(ctx context.Context, l *Launcher, config *rest.Config) error {
	typed, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	names, err := metadata.NewForConfig(config)
	if err != nil {
		return err
	}
	namespace, patience := l.Clients.Namespace, cmp.Or(l.patience, defaultPatience)
	if w.pods, err = index.Follow(ctx, typed.CoreV1().Pods(namespace), index.Source[*corev1.Pod]{
		Resource: "pods", Selector: naming.LabelManaged + "=true", Patience: patience, Log: l.log(),
		Trim: func(pod *corev1.Pod) { pod.Spec = corev1.PodSpec{} },
	}); err != nil {
		return err
	}
	// There is no selector: a stray Secret need not have our labels.
	secrets := names.Resource(corev1.SchemeGroupVersion.WithResource("secrets")).Namespace(namespace)
	if w.secrets, err = index.Follow(ctx, secrets, index.Source[*metav1.PartialObjectMetadata]{
		Resource: "secrets", Patience: patience, Log: l.log(),
		Trim: func(s *metav1.PartialObjectMetadata) { s.Annotations, s.OwnerReferences = nil, nil }, // kubectl copies the data into an annotation
	}); err != nil {
		return err
	}
	w.jobs, err = index.Follow(ctx, typed.BatchV1().Jobs(namespace), index.Source[*batchv1.Job]{
		Resource: "jobs", Selector: allJobs, Patience: patience, Log: l.log(), Trim: trimJob, Changed: w.jobChanged,
	})
	return err
}

func trimJob(job *batchv1.Job) {
	if job.Annotations[AnnotationBooked] != "" {
		job.Spec = batchv1.JobSpec{}
	}
	if delete(job.Labels, labelRunning); takesSlot(job) {
		metav1.SetMetaDataLabel(&job.ObjectMeta, labelRunning, "true")
	}
}

func (w *watch) jobChanged(before, now *batchv1.Job) {
	if before != nil && now != nil && before.UID == now.UID && takesSlot(before) == takesSlot(now) {
		return
	}
	w.nudge()
	job := cmp.Or(now, before)
	if owner := ownerOf(job); owner.UID != "" {
		owner.Namespace = job.Namespace
		w.wake(owner)
	}
}

// nudge says that the turn of a waiting object may have come. w may be nil.
func (w *watch) nudge() {
	if w == nil {
		return
	}
	select {
	case w.nudged <- struct{}{}:
	default:
	}
}

// wrote makes later passes see a Job as the API server has returned it. w may be nil.
func (w *watch) wrote(job *batchv1.Job) {
	if w != nil {
		w.jobs.Expect(job.ResourceVersion)
	}
}

// callWaiting wakes the objects whose turn has come, until ctx ends.
func (l *Launcher) callWaiting(ctx context.Context, w *watch) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.nudged:
		case <-time.After(callEvery):
		}
		if l.memory().queue.Len() == 0 {
			continue
		}
		free, err := l.freeSlots(ctx, "")
		if err != nil {
			l.log().Warn("the objects that wait for a slot could not be called", "error", err)
			continue
		}
		for _, object := range l.memory().queue.Call(free, l.now()) {
			w.wake(object)
		}
	}
}
