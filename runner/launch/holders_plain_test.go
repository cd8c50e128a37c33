package launch

import (
	"context"
	"errors"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// annotatedLeases are held Leases with these annotations, by name.
type annotatedLeases struct {
	Leases
	annotations map[string]map[string]string
}

func (l annotatedLeases) Get(_ context.Context, name string, _ metav1.GetOptions) (*coordinationv1.Lease, error) {
	meta := metav1.ObjectMeta{Name: name, Annotations: l.annotations[name]}
	return &coordinationv1.Lease{ObjectMeta: meta, Spec: coordinationv1.LeaseSpec{HolderIdentity: new("id")}}, nil
}

// sidecarPods are in this phase, and have a sidecar that has outlived the runner. Without a phase they cannot be read.
type sidecarPods struct {
	Pods
	phase corev1.PodPhase
}

func (p sidecarPods) Get(context.Context, string, metav1.GetOptions) (*corev1.Pod, error) {
	if p.phase == "" {
		return nil, errors.New("no answer")
	}
	return &corev1.Pod{
		Spec: corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: RunnerContainer}, {Name: "mesh"}}},
		Status: corev1.PodStatus{Phase: p.phase, ContainerStatuses: []corev1.ContainerStatus{
			{Name: RunnerContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}}},
			{Name: "mesh", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		}},
	}, nil
}

func TestPassJudgesThePodOfAPlainJobByItsPhaseAlone(t *testing.T) {
	stack := naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "prod"}
	for _, tt := range []struct {
		recorded string
		phase    corev1.PodPhase
		want     lock.Verdict // empty for an error
	}{
		{"holder", corev1.PodFailed, lock.Stale},
		{"holder", corev1.PodRunning, lock.Foreign},
		{"holder", "", ""},
		{"another", corev1.PodFailed, lock.Foreign},
	} {
		leases := annotatedLeases{annotations: map[string]map[string]string{
			naming.LockLease(naming.Suffix(stack)): {lock.InfoAnnotation: `{"ID": "id", "Who": "captf@holder"}`},
			podlease.Name(naming.Suffix(stack)):    {"captf.io/pod": tt.recorded},
		}}
		p := &pass{Clients: Clients{Leases: leases, Pods: sidecarPods{phase: tt.phase}}, id: stack}
		err := p.gatherLock(t.Context())
		if p.seen.Lock.Verdict != tt.want || (err != nil) != (tt.want == "") {
			t.Errorf("%+v: got %s, %v", tt, p.seen.Lock.Verdict, err)
		}
	}
}
