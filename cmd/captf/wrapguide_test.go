//go:build integration

package main

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestMovingUnderWrap gives the API server the lines and the commands of docs/wrap.md, and the whole example. The
// namespace enforces the restricted Pod Security Standard.
func TestMovingUnderWrap(t *testing.T) {
	s := newWrapSite(t)
	guide, err := os.ReadFile("../../docs/wrap.md")
	check(t, err)
	example, err := os.ReadFile("../../deploy/examples/wrap.yaml")
	check(t, err)
	blocks := strings.Split(string(guide), "```")

	script := blocks[3] + `for right in "get pods" "list customresourcedefinitions"; do
		may() { kubectl auth can-i $right -n infra --as system:serviceaccount:infra:deployer; }
		may || { sleep 2; may; }
	done`
	bind := exec.CommandContext(t.Context(), "/bin/sh", "-ec", strings.ReplaceAll(script, "infra", s.namespace))
	bind.Dir = "../.."
	bind.Env = []string{"PATH=" + filepath.Dir(tools.Bin(t, "kubectl")) + ":/bin", "HOME=" + t.TempDir(), "KUBECONFIG=" + admin(t).kubeconfig}
	if said, err := bind.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, said)
	}

	const restricted = `{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}`
	_, err = s.client.CoreV1().Namespaces().Patch(t.Context(), s.namespace, types.MergePatchType, []byte(restricted), metav1.PatchOptions{})
	check(t, err)
	ownContext := &corev1.SecurityContext{ // of a container that the namespace has admitted so far
		RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}

	dryRun := metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}}
	for _, manifest := range []string{strings.TrimPrefix(blocks[1], "yaml"), string(example)} {
		job := &batchv1.Job{Name: "mine"}
		check(t, yaml.UnmarshalStrict([]byte(manifest), job))
		spec := &job.Spec.Template.Spec
		spec.ServiceAccountName, spec.Containers[0].Name, spec.Containers[0].Image = kubetest.JobAccount, "mine", "mine"
		spec.Containers[0].SecurityContext = cmp.Or(spec.Containers[0].SecurityContext, ownContext)
		_, err := s.client.BatchV1().Jobs(s.namespace).Create(t.Context(), job, dryRun)
		check(t, err)

		// The API server learns of the label a moment later, so this waits for the refusal that proves it.
		without := &corev1.Pod{ObjectMeta: job.ObjectMeta, Spec: *spec.DeepCopy()}
		without.Spec.InitContainers[0].SecurityContext = nil
		check(t, wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			_, err := s.client.CoreV1().Pods(s.namespace).Create(ctx, without, dryRun)
			return err != nil && strings.Contains(err.Error(), "violates PodSecurity"), nil
		}))
		pod, err := s.client.CoreV1().Pods(s.namespace).Create(t.Context(), &corev1.Pod{ObjectMeta: job.ObjectMeta, Spec: *spec}, dryRun)
		check(t, err)
		if r := pod.Spec.InitContainers[0].Resources; len(r.Requests) != 2 || len(r.Limits) != 2 {
			t.Errorf("a ResourceQuota may refuse an init container with %+v", r)
		}
		if grace := *pod.Spec.TerminationGracePeriodSeconds; grace <= corev1.DefaultTerminationGracePeriodSeconds {
			t.Errorf("an evicted apply has only %d s", grace)
		}
	}
}
