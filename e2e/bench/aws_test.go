//go:build integration

package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// awsModule uses a large provider, which makes no request with these settings. The file stands for the
// world: a change to it changes what a refresh reads, and what a resource should be.
const awsModule = `
provider "aws" {
  region                      = "eu-west-1"
  access_key                  = "none"
  secret_key                  = "none"
  skip_credentials_validation = true
  skip_requesting_account_id  = true
  skip_metadata_api_check     = true
  endpoints {
    iam = "http://127.0.0.1:9"
    sts = "http://127.0.0.1:9"
  }
}
data "aws_iam_policy_document" "it" {
  statement { actions = [file("${var.dir}/action")] }
}
resource "terraform_data" "it" { input = data.aws_iam_policy_document.it.json }
`

// BenchmarkAWS compares the runner with a shell where each command of the runtime takes seconds. Like a
// Job, each run starts without a data directory.
func BenchmarkAWS(b *testing.B) {
	compareOnAWS(b, func(b *testing.B, j job, _ string, typed []string) *exec.Cmd { return j.shell(b, typed...) })
}

// BenchmarkRelease is BenchmarkAWS with the last release in the shell's place.
func BenchmarkRelease(b *testing.B) {
	release := tools.BuildRelease(b, "22a30674", "./cmd/captf-runner")
	compareOnAWS(b, func(b *testing.B, j job, op string, _ []string) *exec.Cmd {
		cmd := j.runner(b, "--op", op)
		cmd.Path = release
		return cmd
	})
}

// compareOnAWS compares each operation with another command. The argument typed has what a person would run after init.
func compareOnAWS(b *testing.B, other func(b *testing.B, j job, op string, typed []string) *exec.Cmd) {
	check := []string{"apply -json -refresh-only -auto-approve", "plan -json -refresh=false"}
	for _, runtime := range tools.Runtimes(b) {
		for _, tt := range []struct {
			name, op string
			typed    []string
			changed  bool
		}{
			{"no-drift", "drift", check, false},
			{"drift", "drift", check, true},
			{"apply", "apply", nil, true},
		} {
			b.Run(runtime.Name+"/"+tt.name, func(b *testing.B) {
				j, version := newJob(b, runtime.Path, "aws", "http", onStateServer(b)()), 0
				fresh := func(cmd *exec.Cmd) *exec.Cmd {
					if tt.changed {
						version++
					}
					err := os.WriteFile(filepath.Join(j.dir, "made", "action"), fmt.Append(nil, "s3:Get", version), 0o600)
					for _, left := range []string{"work", "config/.terraform", "config/.terraform.lock.hcl"} {
						err = errors.Join(err, os.RemoveAll(filepath.Join(j.dir, left)))
					}
					if err != nil {
						b.Fatal(err)
					}
					return cmd
				}
				measure(b, fresh(j.runner(b)))
				comparePairs(b, func() *exec.Cmd { return fresh(other(b, j, tt.op, tt.typed)) }, func() *exec.Cmd { return fresh(j.runner(b, "--op", tt.op)) })
			})
		}
	}
}

// BenchmarkApproval compares a Job that plans, waits for a yes and applies, with a shell that saves a plan
// and applies it. The yes comes at once. Both start without a data directory.
func BenchmarkApproval(b *testing.B) {
	for _, runtime := range tools.Runtimes(b) {
		b.Run(runtime.Name, func(b *testing.B) {
			settings, key, jobs := onAPIServer(b), filepath.Join(b.TempDir(), "key"), 0
			next := func() job {
				j := newJob(b, runtime.Path, "aws", "kubernetes", settings())
				if err := errors.Join(os.WriteFile(filepath.Join(j.dir, "made", "action"), []byte("s3:Get"), 0o600), os.WriteFile(key, make([]byte, 32), 0o600)); err != nil {
					b.Fatal(err)
				}
				return j.asInAPod()
			}
			go approveAll(b.Context(), kubetest.Shared(b).Clientset())
			comparePairs(b, func() *exec.Cmd { return next().shell(b, "plan -out=saved", "apply saved") }, func() *exec.Cmd {
				jobs++
				return next().runner(b, "--await-approval=1m", "--plan-key-file", key, "--job-uid", harness.JobUID, "--job-name", fmt.Sprint("job-", jobs))
			})
		})
	}
}

// approveAll says yes to every plan. If it fails, the run that waits does too.
func approveAll(ctx context.Context, client kubernetes.Interface) {
	// Without a version the API server may end the watch, if its cache of Secrets is behind other writes.
	plans, err := client.CoreV1().Secrets("").Watch(ctx, metav1.ListOptions{LabelSelector: naming.LabelPlan, ResourceVersion: "0"})
	if err != nil {
		return
	}
	for e := range plans.ResultChan() {
		if plan, ok := e.Object.(*corev1.Secret); ok && e.Type == watch.Added {
			plan.Annotations[naming.AnnotationAnswer] = plan.Annotations[naming.AnnotationPlanHash]
			_, _ = client.CoreV1().Secrets(plan.Namespace).Update(ctx, plan, metav1.UpdateOptions{})
		}
	}
}

// BenchmarkCloud applies a stack to a simulated cloud, with the runner's default flags.
func BenchmarkCloud(b *testing.B) {
	for _, runtime := range tools.Runtimes(b) {
		b.Run(runtime.Name, func(b *testing.B) {
			settings := onAPIServer(b)
			next := func() job {
				j, cloud := newJob(b, runtime.Path, "cloud", "kubernetes", settings()), mototest.Start(b)
				cloud.Query(b, "ec2", "Action=DescribeVpcs") // the first request takes the simulator seconds
				j.env = append(j.env, cloud.Env()...)
				return j.asInAPod()
			}
			comparePairs(b, func() *exec.Cmd { return next().shell(b) }, func() *exec.Cmd { return next().runner(b) })
		})
	}
}
