//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestWrapExample runs the Job of wrap.yaml in an image that has nothing of this project. The Job that is killed has
// the init container of docs/wrap.md instead. The namespace enforces the restricted Pod Security Standard.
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
			if name == "killed" {
				spec := &job.Spec.Template.Spec
				spec.InitContainers = initContainersOfTheGuide(t)
				spec.InitContainers[0].VolumeMounts[0].Name = script.VolumeMounts[0].Name
			}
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

func initContainersOfTheGuide(t *testing.T) []corev1.Container {
	guide, err := os.ReadFile(filepath.Join(tools.Root(t), "docs", "wrap.md"))
	if err != nil {
		t.Fatal(err)
	}
	var job batchv1.Job
	if err := yaml.UnmarshalStrict([]byte(strings.TrimPrefix(strings.Split(string(guide), "```")[1], "yaml")), &job); err != nil {
		t.Fatal(err)
	}
	return job.Spec.Template.Spec.InitContainers
}
