//go:build integration

package compat

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// buildCaptf returns the path of a release's captf.
func buildCaptf(t *testing.T, release string) string {
	build := exec.Command("sh", "-c", `git -C "$0" archive "$1" | tar -x && go build -o captf ./cmd/captf`, tools.Root(t), release)
	build.Dir = t.TempDir()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", release, err, out)
	}
	return filepath.Join(build.Dir, "captf")
}

// A release must not go on with a setting that it does not know, because its Job would lack that.
func TestReleasedAttachGoesOnWithTodaysJob(t *testing.T) {
	released := buildCaptf(t, "3f5b0a3")
	for flags, goesOn := range map[string]bool{"--retries 1": true, "--retries 1 --spot": false} {
		t.Run(flags, func(t *testing.T) {
			p := person{newShell(t, "CAPTF_BIN="+tools.Root(t)+"/.tools/image-runtimes/tofu"), kubetest.Shared(t)}
			p.namespace(p.server, "launched")
			p.write("root/main.tf", `resource "terraform_data" "a" {}`)
			first := p.detach("apply prod --image stock -f root " + flags)
			command := p.command("captf launch attach -n launched " + first)
			command.Path = released
			attach, err := child.Start(command, p.path("log"))
			check(t, err)
			t.Cleanup(attach.Kill)
			harness.Until(t, "attach follows the Job", func() bool { return strings.Contains(attach.Tail(), "has no pod yet") })

			evicted := jobtest.End{Code: result.ExitRetry, Disrupted: true, NoPod: true, Condition: batchv1.JobReasonPodFailurePolicy}
			check(t, jobtest.Kubelet{Client: p.server.Clientset(), Object: naming.Object{Namespace: "launched"}}.Run(t.Context(), first, evicted))
			successor := ""
			harness.Until(t, "attach goes on or ends", func() bool {
				ended := attach.Died() != nil
				successor = p.jobOtherThan(first)
				return ended || successor != ""
			})
			refuses := strings.Contains(attach.Tail(), "does not record its settings")
			if (successor != "") != goesOn || refuses == goesOn {
				t.Fatalf("the successor is %q:\n%s", successor, attach.Tail())
			}
			if goesOn {
				p.finish(0, successor)
				p.wantNoDrift("prod")
			}
		})
	}
}

// jobOtherThan returns "" if there is no other Job.
func (p person) jobOtherThan(name string) string {
	jobs, err := p.server.Clientset().BatchV1().Jobs("launched").List(p.t.Context(), metav1.ListOptions{FieldSelector: "metadata.name!=" + name})
	check(p.t, err)
	if len(jobs.Items) == 0 {
		return ""
	}
	return jobs.Items[0].Name
}
