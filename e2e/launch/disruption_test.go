//go:build integration

package launch

import (
	"os"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

// takeNextPod makes Kubernetes take the next pod away, with this signal, once reached is true.
func (s *site) takeNextPod(signal syscall.Signal, reached func() bool) {
	s.disrupted = true
	s.whileRunning = func(runner *os.Process) {
		s.whileRunning = func(*os.Process) { s.disrupted = false }
		// On a busy machine, the plan of the aws provider alone takes minutes.
		for end := time.Now().Add(10 * time.Minute); !reached(); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(end) {
				s.Error("the pod has not reached the point at which to take it")
				break
			}
		}
		if signal == syscall.SIGKILL {
			harness.KillTree(runner.Pid)
			return
		}
		s.check(runner.Signal(signal))
	}
}

// loseNextPodAt holds the provider of the next pod at a gate, and kills that pod once ready is true.
func (s *site) loseNextPodAt(gate string, ready func() bool) {
	s.check(os.WriteFile(gate, nil, 0o600))
	s.takeNextPod(syscall.SIGKILL, ready)
	kill := s.whileRunning
	s.whileRunning = func(runner *os.Process) {
		kill(runner)
		s.check(os.Remove(gate))
	}
}

// leaveLockTo puts the name of a Job's pod into the state's lock, if that is held. The runtime has locked under the
// name of this machine.
func (s *site) leaveLockTo(job string) {
	lease, err := s.client.CoordinationV1().Leases(s.object.Namespace).Get(s.Context(), naming.LockLease(naming.Suffix(s.object)), metav1.GetOptions{})
	if absent.Is(err) {
		return
	}
	s.check(err)
	if lease.Spec.HolderIdentity != nil {
		s.check(jobtest.Kubelet{Client: s.client, Object: s.object}.Lock(s.Context(), *lease.Spec.HolderIdentity, "runner@"+job+"-abcde"))
	}
}
