package lease

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// Gate decides which Jobs may start.
//
// A cluster writes its lease and then looks for machines; a machine writes its lease and then looks
// for the cluster. If both come at the same time, at least one of them sees the other, so they
// never both start. While a cluster waits, it keeps its leases; a machine gives its own back. The
// cluster therefore takes precedence, and neither can block the other forever.
type Gate struct {
	Leases Leases
	Jobs   Jobs
	Now    func() time.Time // the clock; nil means time.Now
}

func (g Gate) now() time.Time {
	if g.Now == nil {
		return time.Now()
	}
	return g.Now()
}

// Reason says why a Job may not start yet.
type Reason string

// The reasons why a Job may not start yet.
const (
	// WaitingForJob: another Job holds the object's run lease or, for a cluster, its write lease.
	WaitingForJob Reason = "WaitingForJob"
	// WaitingForOtherWriter: someone else changed the lease at the same moment.
	WaitingForOtherWriter Reason = "WaitingForOtherWriter"
	// WaitingForMachineOperations: Jobs of the cluster's machines are still running. The cluster
	// keeps its leases until they have ended.
	WaitingForMachineOperations Reason = "WaitingForMachineOperations"
	// WaitingForClusterOperation: a Job that changes the cluster holds the cluster's write lease. The machine waits
	// until that Job has ended, and takes no lease meanwhile.
	WaitingForClusterOperation Reason = "WaitingForClusterOperation"
)

// Admission is the answer to a [Claim].
type Admission struct {
	// CreateBefore is the time by which the Job must be created; it is zero if the Job may not
	// start. Later, others may take the lease for abandoned. Use it as the deadline of the request
	// that creates the Job, and call [Gate.Enter] again if that fails.
	CreateBefore time.Time
	Reason       Reason   // why the Job may not start; empty if it may
	Jobs         []string // the Jobs that it waits for, if known

	taken []taken // set if the Job may start
}

// Admitted reports whether the Job may be created now.
func (a Admission) Admitted() bool { return a.Reason == "" && !a.CreateBefore.IsZero() }

// Enter takes the leases that the claim's Job needs. It does not wait: if the Job is not admitted,
// call Enter again in the next pass, and at least every [Grace]/2, because that is how a waiting
// cluster keeps its leases. Calling it again for the same Job is harmless.
//
// After an error no Job may be started. Leases taken before the error stay, and expire after Grace.
func (g Gate) Enter(ctx context.Context, c Claim) (Admission, error) {
	if err := c.validate(); err != nil {
		return Admission{}, fmt.Errorf("enter %s: %w", c.Object, err)
	}
	enter := g.enterMember
	if c.Object.Kind == naming.Cluster {
		enter = g.enterCluster
	}
	a, err := enter(ctx, c)
	if err != nil {
		return Admission{}, fmt.Errorf("enter %s: %w", c.Object, err)
	}
	return a, nil
}

func (g Gate) enterCluster(ctx context.Context, c Claim) (Admission, error) {
	run, err := g.take(ctx, c, KindRun, c.runLease())
	if err != nil || run.lease == nil || !c.writesCluster() {
		return run.admission(), err
	}
	write, err := g.take(ctx, c, KindCluster, c.clusterLease())
	if err != nil || write.lease == nil {
		return write.admission(), err
	}
	jobs, err := g.liveMembers(ctx, c)
	if err != nil {
		return Admission{}, err
	}
	if len(jobs) > 0 {
		return Admission{Reason: WaitingForMachineOperations, Jobs: jobs}, nil
	}
	return run.admission(write), nil // the run lease was taken first, so it decides CreateBefore
}

// enterMember admits the Job of a machine, or of any other object that is not a cluster. It takes the object's run lease,
// unless a Job is changing the object's cluster, and so holds the cluster's write lease.
//
// It checks the cluster's lease both before and after it takes its own. The check afterwards gives mutual exclusion: a
// cluster that has started in between is seen, and the machine backs off. The check before prevents starvation: a
// waiting machine would otherwise take its lease at each retry, so the cluster could keep finding it held. Each retry
// would also renew a lease that the machine has left behind, which would then never expire.
func (g Gate) enterMember(ctx context.Context, c Claim) (Admission, error) {
	if wait, err := g.waitForCluster(ctx, c); err != nil || wait.Reason != "" {
		return wait, err
	}
	run, err := g.take(ctx, c, KindRun, c.runLease())
	if err != nil || run.lease == nil {
		return run.admission(), err
	}
	wait, err := g.waitForCluster(ctx, c)
	if err != nil {
		return Admission{}, err
	}
	if wait.Reason == "" {
		return run.admission(), nil
	}
	// If the lease was this Job's already, another controller may have been admitted with it and be
	// about to create the Job. So give back only what this pass took and nobody has changed since.
	if run.fresh {
		if err := g.remove(ctx, run.lease); err != nil && !moved(err) {
			return Admission{}, err
		}
	}
	return wait, nil
}

// waitForCluster reads the write lease of the claim's cluster. The admission has a reason if that
// lease is live.
func (g Gate) waitForCluster(ctx context.Context, c Claim) (Admission, error) {
	if c.Object.Cluster == "" {
		return Admission{}, nil
	}
	l, err := g.Leases.Get(ctx, c.clusterLease(), metav1.GetOptions{})
	if absent.Is(err) {
		return Admission{}, nil
	}
	if err != nil {
		return Admission{}, fmt.Errorf("get lease %s: %w", c.clusterLease(), err)
	}
	r := FromLease(l)
	status, err := g.status(ctx, r)
	if err != nil || status != Live {
		return Admission{}, err
	}
	return Admission{Reason: WaitingForClusterOperation, Jobs: []string{r.Job}}, nil
}

// liveMembers returns the running Jobs that change the cluster's machines and machine pools.
func (g Gate) liveMembers(ctx context.Context, c Claim) ([]string, error) {
	selector, err := Members(c.Object)
	if err != nil {
		return nil, err
	}
	list, err := g.Leases.List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, fmt.Errorf("list leases of the machines of cluster %s: %w", c.Object.Cluster, err)
	}
	var jobs []string
	for i := range list.Items {
		r := FromLease(&list.Items[i])
		if !r.Mutates() {
			continue
		}
		status, err := g.status(ctx, r)
		if err != nil {
			return nil, err
		}
		if status == Live {
			jobs = append(jobs, r.Job)
		}
	}
	return jobs, nil
}

// Members returns the label selector for the run leases of a cluster's machines and machine pools.
// The error is that of [naming.Object.Validate].
func Members(cluster naming.Object) (selector string, err error) {
	labels, err := naming.Labels(cluster)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s=%s,%s=%s,%s!=%s",
		LabelKind, KindRun, naming.LabelCluster, labels[naming.LabelCluster], naming.LabelOwnerKind, naming.Cluster), nil
}

// admission turns the attempt to take one lease into the answer to the claim. The arguments are the leases that were
// taken after this one.
func (t taken) admission(more ...taken) Admission {
	switch {
	case t.lease != nil:
		return Admission{CreateBefore: t.at.Add(Grace / 2), taken: append(more, t)}
	case t.holder != "":
		return Admission{Reason: WaitingForJob, Jobs: []string{t.holder}}
	}
	return Admission{Reason: WaitingForOtherWriter}
}
