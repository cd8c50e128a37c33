//go:build integration

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

// fleet is a git repository with a folder for each of many stacks. A namespace has up to 100 of them.
type fleet struct {
	*testing.B
	dir, kubeconfig string
}

// newFleet lets every second stack read the one before it, if withReaders is true. Each Job then ends after a delay.
func newFleet(b *testing.B, stacks int, withReaders bool, delay time.Duration, end jobtest.End) fleet {
	server := kubetest.Shared(b)
	files := map[string]string{}
	var list strings.Builder
	var namespace string
	for i := range stacks {
		if i%100 == 0 {
			namespace = server.Namespace(b)
			endJobs(b, namespace, delay, end)
		}
		fmt.Fprintf(&list, "  s%d:\n    file: s%[1]d\n    namespace: %s\n", i, namespace)
		if withReaders && i%2 == 1 {
			fmt.Fprintf(&list, "    var-from: id=s%d.id\n", i-1)
		}
		files[fmt.Sprintf("s%d/main.tf", i)] = workshopRoot
	}
	files["captf.yaml"] = "defaults: {image: stock}\nstacks:\n" + list.String()
	f := fleet{b, filetest.Tree(b, files), server.AdminKubeconfig(b, namespace)}
	commit := exec.CommandContext(b.Context(), "sh", "-ec", "git init -q; git add .; git -c user.name=a -c user.email=a@example.test commit -qm first")
	commit.Dir = f.dir
	check(b, commit.Run())
	return f
}

// endJobs plays the kubelet for the Jobs of a namespace, until the benchmark is over.
func endJobs(b *testing.B, namespace string, delay time.Duration, end jobtest.End) {
	ctx, client := b.Context(), kubetest.Shared(b).Clientset()
	// A watch from the newest version would time out, because this server's cache does not hear of that version.
	jobs, err := client.BatchV1().Jobs(namespace).Watch(ctx, metav1.ListOptions{ResourceVersion: "0"})
	check(b, err)
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	running.Go(func() {
		for e := range jobs.ResultChan() {
			if job, isJob := e.Object.(*batchv1.Job); isJob && e.Type == watch.Added {
				running.Go(func() {
					endJob(ctx, jobtest.Kubelet{Client: client, Object: history.OwnerOf(job.ObjectMeta)}, job.Name, delay, end)
				})
			}
		}
	})
}

func endJob(ctx context.Context, kubelet jobtest.Kubelet, job string, delay time.Duration, end jobtest.End) {
	time.Sleep(delay)
	kubelet.Object.Cluster = kubelet.Object.Name
	for kubelet.Run(ctx, job, end) != nil && ctx.Err() == nil { // the Secret with its files comes a moment after the Job
		time.Sleep(50 * time.Millisecond)
	}
}

// run runs captf as a process, and returns its output, its time and what it has used.
func (f fleet) run(line string) (string, time.Duration, *os.ProcessState) {
	ctx, cancel := context.WithTimeout(f.Context(), 30*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, must(os.Executable()), strings.Fields(line)...)
	cmd.Dir, cmd.Env = f.dir, []string{asProgram + "=1", "HOME=" + f.TempDir(), "PATH=" + os.Getenv("PATH"), "KUBECONFIG=" + f.kubeconfig}
	began := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		f.Fatalf("captf %s: %v\n%s", line, err, out)
	}
	return string(out), time.Since(began), cmd.ProcessState
}

// BenchmarkSideBySide compares one command for sixteen stacks, whose plans each take 10 s, with a loop over them.
func BenchmarkSideBySide(b *testing.B) {
	const stacks = 16
	f := newFleet(b, stacks, false, 10*time.Second, jobtest.End{Message: fmt.Sprintf(`{"version":1,"op":"plan","plan":{"hash":%q},"error":null}`, hashOf("any"))})
	for b.Loop() {
		_, together, _ := f.run("launch plan --all")
		var loop time.Duration
		for i := range stacks {
			_, one, _ := f.run(fmt.Sprint("launch plan s", i))
			loop += one
		}
		b.ReportMetric(together.Seconds(), "together-s")
		b.ReportMetric(loop.Seconds(), "loop-s")
		b.ReportMetric(together.Seconds()/loop.Seconds(), "ratio")
	}
}

// BenchmarkUnchanged gives the time and the memory that plan --changed needs to find that no stack has changed.
func BenchmarkUnchanged(b *testing.B) {
	for _, stacks := range []int{100, 1000} {
		b.Run(fmt.Sprint(stacks), func(b *testing.B) {
			f := newFleet(b, stacks, true, 0, setsID("a"))
			f.run("launch apply --all --auto-approve --concurrency 32")
			for b.Loop() {
				out, _, used := f.run("launch plan --changed")
				if strings.Count(out, " unchanged ") != stacks {
					b.Fatalf("a stack has changed:\n%.2000s", out)
				}
				b.ReportMetric(float64(used.SysUsage().(*syscall.Rusage).Maxrss)/1024, "MiB")
				b.ReportMetric((used.UserTime() + used.SystemTime()).Seconds(), "cpu-s")
			}
		})
	}
}
