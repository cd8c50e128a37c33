// Package lease decides who may start a Job when several controllers, or a controller and a person at a shell, work on
// the same objects.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// Every object has a run lease, so that only one Job works on it at a time. A Cluster API cluster also has a write
// lease, so that no Job changes the cluster while another changes its machines. [Gate.Enter] takes the leases that a
// Job needs, or says what it waits for; [Gate.Leave] gives them back when the Job has ended. [Judge] decides whether a
// lease still counts. The backstop of a lease is the age at which it expires even if its Job seems to run: the sum of
// the Job's deadline, the pod's grace period, and some slack. A lease does not expire while its Job is suspended.
//
// A lease is a Kubernetes Lease whose holder is the name of the Job about to be created. [Leases] and [Jobs] must read
// live: with a cache behind them, none of these guarantees holds.
package lease

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// Labels and annotations of a lease, in addition to the labels of its owner.
const (
	LabelKind            = "captf.io/lease" // KindRun or KindCluster
	AnnotationOp         = "captf.io/lease-op"
	AnnotationAcquiredAt = "captf.io/lease-acquired-at" // RFC 3339; updated when the lease is refreshed

	KindRun     = "run"
	KindCluster = "cluster"
)

// Durations that decide how long a lease counts.
const (
	// Grace is how long a lease counts although its Job does not exist, since the Job may yet be
	// created.
	Grace = 60 * time.Second
	// MinPodGrace is the least time that a lease allows its Job's pod for ending after the deadline.
	MinPodGrace = 600 * time.Second
	// Margin is the least time by which a lease outlasts its Job's deadline: [MinPodGrace] and five minutes of slack.
	Margin = MinPodGrace + slack
	slack  = 300 * time.Second
	// DefaultDeadline is the deadline assumed for a lease that has no duration.
	DefaultDeadline = 3600 * time.Second
)

// Leases reads and writes the Leases of one namespace, live. The LeaseInterface of client-go
// implements it.
type Leases interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*coordinationv1.Lease, error)
	List(ctx context.Context, opts metav1.ListOptions) (*coordinationv1.LeaseList, error)
	Create(ctx context.Context, lease *coordinationv1.Lease, opts metav1.CreateOptions) (*coordinationv1.Lease, error)
	Update(ctx context.Context, lease *coordinationv1.Lease, opts metav1.UpdateOptions) (*coordinationv1.Lease, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Job is the state of the Job that holds a lease. The zero value means that the Job does not exist.
type Job struct {
	Exists   bool
	Finished bool // the Job has the condition Complete or Failed
	// PodRuns is true if a pod of the Job is in any phase but Succeeded and Failed, even if it is
	// terminating. A deleted Job can leave such a pod behind for its whole grace period.
	PodRuns bool
	// Suspended is true if the Job is suspended, for example by a queue, so that its deadline has
	// not begun.
	Suspended bool
	// StartedAt is when the Job's deadline began, or began again after a suspension. It is zero if
	// it has not.
	StartedAt time.Time
}

// Jobs reads a Job and its pods, live. A Job that does not exist is the zero [Job], not an error.
type Jobs func(ctx context.Context, name string) (Job, error)

// Record is the content of a lease.
type Record struct {
	Name       string
	Job        string // the holder; empty if there is none
	Kind       string // KindRun or KindCluster
	Owner      naming.Kind
	Op         naming.Op
	AcquiredAt time.Time     // when the lease was taken or last refreshed; without the annotation, when it was created
	Backstop   time.Duration // how long the lease counts at most, see Ends
}

// Mutates reports whether the lease is for an operation that changes resources, so that a cluster's
// Job has to wait for it. It returns true for an unknown operation.
func (r Record) Mutates() bool { return mutates(r.Op) }

// FromLease reads a lease. Missing values are replaced by cautious ones: the duration by
// [DefaultDeadline] plus [Margin], and the time of acquisition by that of the creation. An unknown
// operation counts as one that changes resources.
func FromLease(l *coordinationv1.Lease) Record {
	r := Record{
		Name:       l.Name,
		Kind:       l.Labels[LabelKind],
		Owner:      naming.Kind(l.Labels[naming.LabelOwnerKind]),
		Op:         naming.Op(l.Annotations[AnnotationOp]),
		AcquiredAt: l.CreationTimestamp.Time,
		Backstop:   DefaultDeadline + Margin,
	}
	if l.Spec.HolderIdentity != nil {
		r.Job = *l.Spec.HolderIdentity
	}
	if s := l.Spec.LeaseDurationSeconds; s != nil && *s > 0 {
		r.Backstop = time.Duration(*s) * time.Second
	}
	if at, err := time.Parse(time.RFC3339Nano, l.Annotations[AnnotationAcquiredAt]); err == nil {
		r.AcquiredAt = at
	}
	return r
}

// Status says whether a lease still counts. Only a [Live] one does.
type Status string

// The statuses of a lease.
const (
	Live      Status = "Live"      // its Job is working or may yet be created
	Unheld    Status = "Unheld"    // it has no holder
	Done      Status = "Done"      // its Job has finished and none of its pods is running
	Abandoned Status = "Abandoned" // its Job does not exist, none of its pods is running, and Grace is over
	Expired   Status = "Expired"   // the time of Record.Ends has passed, and its Job is not suspended
)

// Judge returns the status of r at the time now. job is the holder of r, read live and after the lease. The time after
// which the lease expires counts from when the Job started or was last resumed, because a Job that was suspended for
// hours can still change resources afterwards.
func Judge(r Record, job Job, now time.Time) Status {
	switch {
	case r.Job == "":
		return Unheld
	case job.Suspended && !job.Finished:
		return Live
	case now.After(r.Ends(job)):
		return Expired
	case job.PodRuns:
		return Live
	case job.Exists && job.Finished:
		return Done
	case !job.Exists && now.Sub(r.AcquiredAt) > Grace:
		return Abandoned
	}
	return Live
}

// Ends returns the time at which the backstop expires and the lease no longer counts, unless its
// Job is suspended.
func (r Record) Ends(job Job) time.Time {
	if job.StartedAt.After(r.AcquiredAt) {
		return job.StartedAt.Add(r.Backstop)
	}
	return r.AcquiredAt.Add(r.Backstop)
}
