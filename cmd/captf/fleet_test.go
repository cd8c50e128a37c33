//go:build integration

package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestOneStackIsReadAlone(t *testing.T) {
	t.Parallel()
	namespace := putStacks(t, 2)
	m, client, err := kubetest.NewMortal(kubetest.Shared(t).Config(), 1<<20)
	check(t, err)
	m.Spoil = func(r *http.Request, ask func() (*http.Response, error)) (*http.Response, error) {
		answer, err := ask()
		check(t, err)
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if strings.Contains(string(body), "stack-1") {
			t.Errorf("%s reads another stack", r.URL)
		}
		answer.Body = io.NopCloser(strings.NewReader(string(body)))
		return answer, err
	}
	suffix := naming.Suffix(naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: "stack-0"})
	for _, target := range []inventory.Target{{Name: "stack-0"}, {Kind: naming.Cluster, Name: "stack-0"}, {Suffix: suffix}} {
		stack, err := inventory.Namespace{Client: client, Name: namespace}.FindStack(t.Context(), target)
		if err != nil || stack.Suffix != suffix || len(stack.Jobs) != 1 {
			t.Errorf("%+v: got %+v, error %v", target, stack, err)
		}
	}
}

func TestStatusReadsEveryPage(t *testing.T) {
	t.Parallel()
	namespace := putStacks(t, 3)
	m, client, err := kubetest.NewMortal(kubetest.Shared(t).Config(), 1<<20)
	check(t, err)
	m.Before = func(r *http.Request) {
		query := r.URL.Query()
		if !query.Has("limit") {
			t.Errorf("%s has no limit", r.URL)
		}
		query.Set("limit", "2")
		r.URL.RawQuery = query.Encode()
	}
	stacks, err := inventory.Namespace{Client: client, Name: namespace}.Stacks(t.Context())
	if err != nil || len(stacks) != 3 {
		t.Fatalf("%d stacks, error %v", len(stacks), err)
	}
	for _, s := range stacks {
		if len(s.Jobs) != 1 || len(s.Chunks) != 1 || s.History == nil {
			t.Errorf("got %+v", s)
		}
	}
}

// BenchmarkMemory reports the peak memory of commands among 1,000 stacks with 30 Jobs each. Linux counts
// the memory of this process too, as it is when a command starts, so the figures are upper bounds.
func BenchmarkMemory(b *testing.B) {
	const stacks, jobs = 1000, 30
	namespace := putStacks(b, stacks)
	client := kubetest.Shared(b).Clientset()
	const outcome = `{"verdict":"Succeeded","result":{"version":1,"op":"plan","error":null,"plan":{"create":20,"resources":[%s{}]}}}`
	resources := strings.Repeat(`{"address":"module.network.aws_subnet.private[0]","action":"create"},`, 19)
	var last history.Run
	var o naming.Object
	for i := range stacks * (jobs - 1) {
		o = naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: fmt.Sprint("stack-", i%stacks)}
		name, err := naming.JobName(o, naming.Plan, 1+i/stacks, "", "")
		check(b, err)
		job, err := launch.NewJob(launch.Order{Object: o, Name: name, Desired: launch.Desired{Op: naming.Plan}, Template: launch.Template{Image: "m", RunnerImage: "r"}})
		check(b, err)
		job.Annotations[launch.AnnotationOutcome] = fmt.Sprintf(outcome, resources)
		job, err = client.BatchV1().Jobs(namespace).Create(b.Context(), job, metav1.CreateOptions{})
		check(b, err)
		last = history.FromJob(job.ObjectMeta, history.End{})
	}
	_, err := client.CoreV1().Secrets(namespace).Create(b.Context(), &corev1.Secret{ObjectMeta: history.LogMeta(naming.Suffix(o), last)}, metav1.CreateOptions{})
	check(b, err)
	self, err := os.Executable()
	check(b, err)
	kubeconfig := admin(b).kubeconfig
	for b.Loop() {
		for _, args := range [][]string{{"status"}, {"history", o.Name}, {"logs", o.Name, last.ID()}} {
			cmd := exec.CommandContext(b.Context(), self, append(args, "-n", namespace)...)
			cmd.Env = []string{asProgram + "=1", "HOME=" + b.TempDir(), "KUBECONFIG=" + kubeconfig}
			check(b, cmd.Run())
			b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024, args[0]+"-MiB")
		}
	}
}
