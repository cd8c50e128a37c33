package launch

import (
	"context"
	"errors"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/runner/launch/internal/reader"
	"github.com/captf/captf-runner/runner/naming"
)

// watchTiming bounds how old the lists of a pass can be: 90 seconds, if a watch stalls in silence.
var watchTiming = reader.Timing{Patience: 2 * time.Second, Lifetime: time.Minute}

// Watch makes the launcher fit for many objects. Until ctx ends, it watches the namespace's Jobs, their pods, and the
// names and labels of its Secrets, so that passes need next to no lists. Leases, locks, their holders and the content
// of Secrets are still read live, and nothing is started or deleted on what a watch alone has shown. While a watch is
// broken, passes make lists. A watch that stalls without an error counts as broken after at most 90 seconds.
//
// wake is called with an object that is due for a pass: one of its Jobs has appeared, finished or gone, a Secret of its
// state was deleted, or it has waited because of [Launcher.MaxRunning] and may now start its Job. The object may be of
// any kind that has Jobs in the namespace. wake is called concurrently, and must not block.
//
// Watch returns once the watches run. config needs the verbs list and watch on jobs, pods and secrets.
func (l *Launcher) Watch(ctx context.Context, config *rest.Config, wake func(object corev1.ObjectReference)) error {
	return l.watch(ctx, config, wake, watchTiming)
}

func (l *Launcher) watch(ctx context.Context, config *rest.Config, wake func(corev1.ObjectReference), timing reader.Timing) error {
	if l.Clients.Namespace == "" {
		return errors.New("watch: the clients have no Namespace")
	}
	mem := l.memory()
	log := l.log()
	ctx, stop := context.WithCancel(ctx)
	w, err := reader.StartWatch(ctx, config, reader.WatchOptions{
		Timing: timing, Namespace: l.Clients.Namespace, Log: log,
		Booked: func(job *batchv1.Job) bool { return job.Annotations[AnnotationBooked] != "" },
		JobChanged: func(job *batchv1.Job) {
			mem.slots.Nudge()
			owner := ownerOf(job)
			if owner.UID != "" {
				owner.Namespace = job.Namespace
				wake(owner)
			}
		},
		StateDeleted: func(suffix string) {
			owner, known := mem.owners.LoadAndDelete(suffix) // the object's next pass adds it again
			if known {
				wake(owner.(corev1.ObjectReference))
			}
		},
	})
	if err == nil && !mem.watch.CompareAndSwap(nil, w) {
		err = errors.New("the launcher is watching already")
	}
	if err != nil {
		stop()
		return fmt.Errorf("watch namespace %s: %w", l.Clients.Namespace, err)
	}
	go func() {
		defer stop()
		mem.slots.CallWaiting(ctx, wake, log)
		mem.watch.Store(nil)
	}()
	return nil
}

// noteOwner lets the watch wake an object whose state is deleted. A pass calls it before it reads the state.
func (l *Launcher) noteOwner(id naming.Object, owner corev1.ObjectReference) {
	if owner.UID != "" && l.watching() != nil {
		l.memory().owners.Store(naming.Suffix(id), corev1.ObjectReference{
			APIVersion: owner.APIVersion, Kind: owner.Kind, Namespace: id.Namespace, Name: owner.Name, UID: owner.UID,
		})
	}
}

// watching returns the launcher's watch, or nil.
func (l *Launcher) watching() *reader.Watch { return l.memory().watch.Load() }

// session returns the reader of a stack's Jobs, pods and Secrets for one call of Pass or Reconcile. It reads from the
// watch's cache if there is one, and otherwise from the API server. A later pass of that call sees the writes of the
// earlier ones, even if the cache lags behind.
func (l *Launcher) session(o naming.Object) *reader.Session {
	return reader.NewSession(l.Clients.forReader(), l.watching(), o)
}
