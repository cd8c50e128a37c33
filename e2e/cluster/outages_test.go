//go:build e2e

package cluster

import (
	"context"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// images returns faults in which the pod's image cannot work.
func images() []fault {
	image := func(name string) func(*launch.Template) {
		return func(t *launch.Template) {
			t.Deadline, t.Image = 10*time.Second, name
		}
	}
	return []fault{
		{name: "image that cannot be pulled", variables: quick, template: image("localhost/nowhere:dev"), ends: never, locks: free},
		{
			name: "image without a module", variant: true, variables: quick, locks: free,
			template: func(t *launch.Template) { t.Image, t.Module = "localhost/captf-opentofu:dev", "/infra/module" },
			ends:     failed(result.ExitFailed, result.KindImageLayout, result.ReasonConfig),
		},
	}
}

// outages returns faults in which a component of the cluster is down for a while.
func outages() []fault {
	return []fault{
		{
			name: "kubelet restarted", alone: true, variables: slow, locks: free, ends: succeeded,
			hit: func(t *testing.T, s *subject, _ *batchv1.Job) {
				s.awaitSecond(t)
				node(t, "stop", "kubelet")
				defer node(t, "start", "kubelet")
				poll(t, "the end of the run without a kubelet", func(context.Context) (bool, error) {
					return s.look(t).Verdict == lock.Free, nil
				})
			},
		},
		{
			name: "API server restarted", alone: true, variables: slow, locks: free,
			hit: func(t *testing.T, s *subject, _ *batchv1.Job) {
				s.awaitSecond(t)
				node(t, "stop", "kube-apiserver")
				defer s.startAPI(t)
				poll(t, "the second file", func(context.Context) (bool, error) { return s.made("second"), nil })
				time.Sleep(5 * time.Second) // the outage goes on after the apply
			},
			ends: func(e ending) bool {
				if e.result != nil && e.result.Checkpoint == result.CheckpointOn { // the relay outlasts the outage
					return succeeded(e)
				}
				return e.result != nil && e.result.State != nil && e.result.State.Saved == result.SavedPushed
			},
		},
		{
			name: "API server away for longer than the runner waits", long: true, alone: true, variables: slow, locks: stale,
			template: func(t *launch.Template) {
				impatient(t)
				t.NoCheckpoint = true // or the relay waits for two more minutes
				rescueTo(dataDir)(t)
			},
			hit:  func(t *testing.T, s *subject, job *batchv1.Job) { s.outliveRunner(t, job) },
			ends: unsaved(result.SavedRescueDir),
			repair: func(t *testing.T, s *subject, job string) {
				s.restoreRescued(t)
				s.forgive(t, job)
			},
		},
		{
			// All processes of the node end at once, including the control plane, and restart with
			// what was on disk.
			name: "node rebooted", long: true, alone: true, variables: slower, locks: stale,
			hit: func(t *testing.T, s *subject, _ *batchv1.Job) {
				s.awaitSecond(t)
				node(t, "reboot")
			},
			ends: func(e ending) bool { return e.condition == string(launch.Interrupted) },
		},
		{
			// Nobody knows what happened to the pod until a person says that the node is off:
			// docs/troubleshooting.md.
			name: "node out of reach, then tainted `out-of-service`", long: true, alone: true, variables: slower, locks: stale,
			hit:  func(t *testing.T, s *subject, job *batchv1.Job) { s.giveNodeUp(t, job) },
			ends: func(e ending) bool { return e.condition == string(launch.Interrupted) },
		},
	}
}

// outOfService is the taint with which a person says that a node is off.
const outOfService = "node.kubernetes.io/out-of-service"

// giveNodeUp makes the runner's node unreachable, and kills the runner. Deleting the pod must not
// be enough to make its lock stale.
func (s *subject) giveNodeUp(t *testing.T, job *batchv1.Job) {
	t.Helper()
	s.awaitSecond(t)
	node(t, "stop", "kubelet")
	defer node(t, "start", "kubelet")
	killProcess(t, runnerProcess(t, job))
	name := kubectl(t, "get", "nodes", "-o", "jsonpath={.items[0].metadata.name}")
	kubectl(t, "wait", "--for=condition=Ready=Unknown", "--timeout=2m", "node/"+name)
	s.deletePod(t, job, metav1.DeleteOptions{GracePeriodSeconds: new(int64)})
	if found := s.look(t); found.Verdict != lock.Alive {
		t.Errorf("a pod was deleted of which nobody knows whether it runs, and its lock is %s", found.Verdict)
	}
	kubectl(t, "taint", "nodes", name, outOfService+"=nodeshutdown:NoExecute")
	defer kubectl(t, "taint", "nodes", name, outOfService+"-")
	poll(t, "the end of the Job", func(ctx context.Context) (bool, error) {
		return s.look(t).Verdict != lock.Alive, nil
	})
}

// killProcess kills a process of a pod. proc is its folder in /proc.
func killProcess(t *testing.T, proc string) {
	t.Helper()
	pid, err := strconv.Atoi(filepath.Base(proc))
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGKILL)
	}
	if err != nil {
		t.Fatalf("kill process %q: %v", proc, err)
	}
}

// outliveRunner stops the API server until the runner has ended.
func (s *subject) outliveRunner(t *testing.T, job *batchv1.Job) {
	t.Helper()
	s.awaitSecond(t)
	node(t, "stop", "kube-apiserver")
	defer s.startAPI(t)
	poll(t, "the end of the runner", func(context.Context) (bool, error) { return runnerProcess(t, job) == "", nil })
}

// startAPI ends an outage of the API server. It also restarts the scheduler, whose watches resume only after a backoff.
// Until then it would not see the volume of the next pod, and may put that pod aside for five minutes.
func (s *subject) startAPI(t *testing.T) {
	node(t, "stop", "kube-scheduler")
	defer node(t, "start", "kube-scheduler")
	node(t, "start", "kube-apiserver")
	poll(t, "the API server", func(ctx context.Context) (bool, error) {
		return s.client.Discovery().RESTClient().Get().AbsPath("/readyz").Do(ctx).Error() == nil, nil
	})
}
