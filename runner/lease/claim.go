package lease

import (
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// Claim asks for the leases that a Job needs before it can start.
type Claim struct {
	Object   naming.Object
	Op       naming.Op
	Job      string        // name of the Job about to be created
	Deadline time.Duration // the Job's activeDeadlineSeconds
	// PodGrace is the terminationGracePeriodSeconds of the Job's pod, which may go on working for
	// that long after the deadline. Values below [MinPodGrace] count as MinPodGrace.
	PodGrace time.Duration
}

// backstop returns the age at which the claim's lease expires, because its Job cannot be working any more.
func (c Claim) backstop() time.Duration { return c.Deadline + max(c.PodGrace, MinPodGrace) + slack }

func (c Claim) validate() error {
	switch {
	case c.Job == "":
		return errors.New("the claim names no Job")
	case c.Deadline <= 0:
		return errors.New("the claim has no deadline: set the Job's activeDeadlineSeconds")
	}
	if _, err := naming.ParseOp(string(c.Op)); err != nil {
		return err
	}
	return c.Object.Validate()
}

// writesCluster reports whether the claim needs the cluster's write lease too.
func (c Claim) writesCluster() bool {
	return c.Object.Kind == naming.Cluster && c.Object.Cluster != "" && mutates(c.Op)
}

// mutates reports whether op may change resources or edit the state. That is every operation except a plan, a refresh,
// a drift check and a fetch, so it is also true for an unknown operation.
func mutates(op naming.Op) bool {
	switch op {
	case naming.Plan, naming.Refresh, naming.Drift, naming.Fetch:
		return false
	}
	return true
}

func (c Claim) runLease() string { return naming.RunLease(naming.Suffix(c.Object)) }

func (c Claim) clusterLease() string {
	return naming.ClusterLease(c.Object.Namespace, c.Object.Cluster)
}

// lease returns the Lease of this kind and name, held by the claim's Job since now.
func (c Claim) lease(kind, name string, now time.Time) (*coordinationv1.Lease, error) {
	labels, err := naming.Labels(c.Object)
	if err != nil {
		return nil, fmt.Errorf("lease %s: %w", name, err)
	}
	delete(labels, naming.LabelMove) // clusterctl move does not move a Job, so it must not move the Job's lease
	labels[LabelKind] = kind
	seconds := int32(c.backstop().Round(time.Second) / time.Second)
	return &coordinationv1.Lease{
		Name: name, Namespace: c.Object.Namespace, Labels: labels,
		Annotations: map[string]string{
			AnnotationOp:         string(c.Op),
			AnnotationAcquiredAt: now.UTC().Format(time.RFC3339Nano),
		},
		Spec: coordinationv1.LeaseSpec{HolderIdentity: &c.Job, LeaseDurationSeconds: &seconds},
	}, nil
}
