//go:build e2e

package cluster

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/result"
)

// TestWrapExample runs the Job of wrap.yaml in an image that has nothing of this project.
func TestWrapExample(t *testing.T) {
	t.Parallel()
	for name, disturb := range map[string]func(*testing.T, *subject, *batchv1.Job) (pod string, code int32){
		"killed": func(t *testing.T, s *subject, job *batchv1.Job) (string, int32) {
			pod := s.pod(t, job)
			killRunner(t, pod)
			return pod, 137
		},
		"evicted": func(t *testing.T, s *subject, job *batchv1.Job) (string, int32) {
			return s.evictPod(t, job), result.ExitRetry
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, job := newRollout(t), exampleJob(t, "wrap")
			s.suffix = "demo-wrap"
			script := &job.Spec.Template.Spec.Containers[0]
			script.Image = "localhost/theirs:dev"
			script.Env = append(script.Env, corev1.EnvVar{Name: "SSL_CERT_FILE", Value: "/src/ca"}, corev1.EnvVar{Name: "TF_CLI_CONFIG_FILE", Value: "/src/cli.tfrc"})
			s.apply(t, job)
			uid := s.awaitReceipt(t)
			first, code := disturb(t, s, job)
			s.kubectl(t, "wait", "--for=condition=complete", "--timeout=5m", "job/"+job.Name)
			if end := terminated(s.pods.all()[first]); end == nil || end.ExitCode != code {
				t.Errorf("the first pod has ended so: %+v", end)
			}
			if log := s.logs(t); strings.Contains(log, "without recovery") || !strings.Contains(log, "Apply complete!") {
				t.Errorf("the log is:\n%s", log)
			}
			s.wantRolloutIn(t, "--suffix demo-wrap", uid)
		})
	}
}
