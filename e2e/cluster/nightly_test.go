//go:build e2e

package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/result"
)

// TestNightlyCheckOfALaunchedStack runs launch-drift-cronjob.yaml as it is, in a restricted namespace. It builds the same
// images as TestDocker, so it does not run in parallel.
func TestNightlyCheckOfALaunchedStack(t *testing.T) {
	withDocker(t, "scripts/base-images.sh")
	dockerPipeline(t)
	withDocker(t, "bash", "-c", "set -o pipefail; /usr/bin/docker save localhost/captf:dev | scripts/cluster.sh exec ctr -n k8s.io images import -")

	s := newSubject(t, "opentofu")
	s.kubectl(t, "apply", "-f", deploy(t, "examples", "launch-drift-cronjob.yaml"))
	root := filetest.Tree(t, map[string]string{"main.tf": `
variable "token" { sensitive = true }
resource "terraform_data" "token" { input = var.token }
resource "terraform_data" "world" { input = fileexists("` + dataDir + `/changed") }`})
	patch := filepath.Join(t.TempDir(), "patch.yaml")
	filetest.Put(t, patch, fmt.Sprintf(`spec: {template: {spec: {
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], containers: [{name: runner, volumeMounts: [{name: data, mountPath: %s}]}]}}}`, dataDir))
	for _, token := range []string{"first", "rotated"} {
		s.captfSays(t, "launch apply prod --auto-approve --image localhost/captf-opentofu:dev -f "+root+" --job-patch "+patch+" --var token="+token, "apply succeeded")
	}
	passes := func(job string) {
		s.kubectl(t, "create", "job", job, "--from=cronjob/prod-drift")
		s.kubectl(t, "wait", "--for=condition=complete", "--timeout="+limit.String(), "job/"+job)
		if log := s.kubectl(t, "logs", "job/"+job); !strings.Contains(log, "no drift") || strings.Contains(strings.ToLower(log), "warn") {
			t.Errorf("the check says:\n%s", log)
		}
	}
	passes("after-the-rotation")

	if err := os.WriteFile(filepath.Join(s.data, "changed"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	s.kubectl(t, "create", "job", "drifted", "--from=cronjob/prod-drift")
	s.wantFailedByPolicy(t, "drifted", result.ExitDrift, 1)
	s.captfSays(t, "status prod", ":captf-drift")
	s.captfSays(t, "plan show prod --drift", "terraform_data.world")
	s.captfSays(t, "launch apply prod --recorded --auto-approve", "0 added, 1 changed")
	passes("repaired")
}

func TestDoctorsAnnotationRepairsAWorkspace(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	kubectlIn(t, filesWorkspace, "-n", w.object.Namespace, "apply", "-f", "-")
	w.await("Ready", "Applied")
	if err := os.Remove(filepath.Join(w.data, "a")); err != nil {
		t.Fatal(err)
	}
	w.change(`{"driftEvery":"5s"}`)
	w.await("Drifted", `probe_file.named["a"]`)
	w.change(`{"driftEvery":"1h"}`)
	w.captfSays(t, "doctor files", "annotate workspace files -n "+w.object.Namespace+" --overwrite captf.io/apply-now=")
	w.kubectl("annotate", "workspace", "files", "--overwrite", "captf.io/apply-now=1")
	w.await("Drifted", "NotChecked")
	w.await("Ready", "Applied")
	w.holds(map[string]string{"a": "one", "b": "one"})
	if applies := strings.Fields(w.kubectl("get", "jobs", "-l", "captf.io/op=apply", "-o", "name")); len(applies) != 2 {
		t.Errorf("the applies are %v", applies)
	}
}
