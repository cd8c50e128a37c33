//go:build integration

package lock

import (
	"context"
	"os"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/kube/jobspec"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lock"
)

// The pod runs on a lost node, so no kubelet reports its end. After kubectl delete pod --force, only the finalizer of the
// real Job controller keeps the pod visible, and with it the lock alive.
func TestForcedDeleteOnALostNode(t *testing.T) {
	t.Parallel()
	client := kubetest.StartWithJobController(t).Clientset()
	pods, jobs := client.CoreV1().Pods("default"), client.BatchV1().Jobs("default")
	for name, tt := range map[string]struct {
		change     func(*batchv1.JobSpec)
		deletesJob bool
		want       lock.Verdict
	}{
		"example": {change: func(*batchv1.JobSpec) {}, want: lock.Alive},
		"launched": {want: lock.Alive, change: func(job *batchv1.JobSpec) {
			launched := jobspec.Spec{}.Job().Spec
			job.BackoffLimit, job.PodFailurePolicy, job.PodReplacementPolicy = launched.BackoffLimit, launched.PodFailurePolicy, launched.PodReplacementPolicy
		}},
		"no-policy":   {change: func(job *batchv1.JobSpec) { job.PodFailurePolicy, job.PodReplacementPolicy = nil, nil }, want: lock.Stale},
		"job-deleted": {change: func(*batchv1.JobSpec) {}, deletesJob: true, want: lock.Stale},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			await := func(holds wait.ConditionWithContextFunc) {
				t.Helper()
				must(wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, 2*time.Minute, true, holds))
			}
			manifest, err := os.ReadFile("../../deploy/examples/apply.yaml")
			must(err)
			var job batchv1.Job
			must(yaml.Unmarshal(manifest, &job))
			job.Name, job.Spec.Template.Spec.NodeName = name, "lost"
			tt.change(&job.Spec)
			_, err = jobs.Create(ctx, &job, metav1.CreateOptions{})
			must(err)

			var ofJob *corev1.PodList
			await(func(ctx context.Context) (_ bool, err error) {
				ofJob, err = pods.List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + name})
				return err == nil && len(ofJob.Items) > 0, err
			})
			holder := ofJob.Items[0].Name
			_, err = pods.Patch(ctx, holder, types.MergePatchType, []byte(`{"status": {"phase": "Running"}}`), metav1.PatchOptions{}, "status")
			must(err)
			leases := client.CoordinationV1().Leases("default")
			must(lock.Acquire(ctx, leases, lock.Claim{Name: name, Info: lock.Info{ID: "held", Who: "runner@" + holder}}))

			must(pods.Delete(ctx, holder, metav1.DeleteOptions{GracePeriodSeconds: new(int64)}))
			if tt.want == lock.Alive { // the controller counts the pod once it has decided to keep it
				await(func(ctx context.Context) (bool, error) {
					now, err := jobs.Get(ctx, name, metav1.GetOptions{})
					return err == nil && now.Status.Terminating != nil && *now.Status.Terminating == 1 && now.Status.Active == 0, err
				})
			}
			if tt.deletesJob {
				must(jobs.Delete(ctx, name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}))
			}
			phase := func(ctx context.Context, name string) (lock.PodPhase, error) {
				pod, err := pods.Get(ctx, name, metav1.GetOptions{})
				return lock.PodPhase(pod.Status.Phase), err
			}
			verdict := func() lock.Verdict {
				found, err := lock.Check(ctx, leases, name, func(string) bool { return true }, phase)
				must(err)
				return found.Verdict
			}
			if tt.want == lock.Stale {
				await(func(context.Context) (bool, error) { return verdict() == lock.Stale, nil })
				return
			}
			time.Sleep(3 * time.Second) // a few more passes of the controller
			if got := verdict(); got != lock.Alive {
				t.Errorf("the lock is %s", got)
			}
		})
	}
}
