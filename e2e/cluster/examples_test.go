//go:build e2e

package cluster

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestExamples applies the files of deploy/examples as they are, in a namespace that only allows restricted pods.
func TestExamples(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	s.kubectl(t, "apply", "-f", deploy(t, "examples"))
	for _, name := range []string{"apply", "backend-flags"} {
		if e := s.succeeds(t, exampleJob(t, name)); !cmp.Equal(e.result.Changes, &result.Changes{Add: 1, OutputChanges: 1}) {
			t.Errorf("%s ended so: %s", name, e)
		}
	}
	if s.kubectl(t, "get", "events", "-o", "name", "--field-selector", "involvedObject.name=demo-backend-flags,reason=RunFinished") == "" {
		t.Error("no event about the end of the run")
	}
	if e := s.succeeds(t, s.nightly(t)); e.result.Drift == nil || e.result.Drift.Detected {
		t.Errorf("the drift check ended so: %s", e)
	}
	s.captfSays(t, "status", "demo")
	s.captfSays(t, "output demo", "hello from a Job")
	s.captfSays(t, "lock show demo", "Free")
	s.captfSays(t, "state pull demo", `"terraform_data"`)
}

// What the tests show of the Job then holds for the CronJob too.
func TestExamplesAreOne(t *testing.T) {
	var nightly batchv1.CronJob
	readExample(t, "drift-cronjob", &nightly)
	want := exampleJob(t, "apply")
	setFlag(want, "--op=drift")
	if diff := cmp.Diff(want.Spec, nightly.Spec.JobTemplate.Spec); diff != "" {
		t.Errorf("the Jobs differ in more than --op (-apply.yaml +drift-cronjob.yaml):\n%s", diff)
	}
}

// nightly starts the CronJob's Job by hand.
func (s *subject) nightly(t *testing.T) *batchv1.Job {
	t.Helper()
	job := &batchv1.Job{}
	job.Name = "demo-drift-by-hand"
	s.kubectl(t, "create", "job", job.Name, "--from=cronjob/demo-drift")
	return job
}

func (s *subject) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return kubectl(t, append([]string{"-n", s.object.Namespace}, args...)...)
}

// succeeds waits for a Job that must succeed.
func (s *subject) succeeds(t *testing.T, job *batchv1.Job) ending {
	t.Helper()
	e := s.end(t, job)
	if !succeeded(e) {
		t.Fatalf("%s ended so: %s\n%s", job.Name, e, s.logs(t))
	}
	return e
}

func (s *subject) captfSays(t *testing.T, command, want string) {
	t.Helper()
	args := append(strings.Fields(command), "-n", s.object.Namespace, "--kubeconfig", kubeconfig(t))
	out, err := exec.Command(tools.Build(t, "./cmd/captf"), args...).CombinedOutput()
	if err != nil || !strings.Contains(string(out), want) {
		t.Errorf("captf %s does not say %q: %v\n%s", command, want, err, out)
	}
}
