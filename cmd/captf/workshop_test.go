//go:build integration

package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/transcript"
	"github.com/captf/captf-runner/runner/naming"
)

// workshop is a folder with a stack file, and a namespace of a real API server. It runs captf in the test's process,
// and the test ends the Jobs.
type workshop struct {
	*testing.T
	client     kubernetes.Interface
	namespace  string // that of the kubeconfig
	kubeconfig string
	dir        string
	in         io.Reader
}

const workshopRoot = `
variable "id" { default = "the default" }
variable "secret" {
  default   = ""
  sensitive = true
}`

// newWorkshop takes the lines below the key stacks.
func newWorkshop(t *testing.T, stacks string) *workshop {
	t.Parallel()
	server := kubetest.Shared(t)
	w := &workshop{T: t, client: server.Clientset(), namespace: server.Namespace(t), in: strings.NewReader("")}
	w.kubeconfig = server.AdminKubeconfig(t, w.namespace)
	w.dir = filetest.Tree(t, map[string]string{"root/main.tf": workshopRoot})
	w.list(stacks)
	return w
}

func (w *workshop) list(stacks string) {
	filetest.Put(w.T, filepath.Join(w.dir, "captf.yaml"), "defaults: {image: stock, file: root}\nstacks:\n  "+strings.ReplaceAll(stacks, "\n", "\n  "))
}

// command is a captf that is running.
type command struct {
	*workshop
	out, err   transcript.Transcript
	interrupts chan os.Signal
	code       chan int
}

func (w *workshop) start(line string) *command {
	c := &command{workshop: w, interrupts: make(chan os.Signal, 4), code: make(chan int, 1)}
	a := &app{
		name: "captf", streams: streams{In: w.in, Out: &c.out, ErrOut: &c.err}, flags: newConfigFlags(), getenv: os.Getenv, now: time.Now,
		poll: 50 * time.Millisecond, interrupts: c.interrupts,
	}
	args := append(strings.Fields(line), "--kubeconfig", w.kubeconfig, "--stack-file", filepath.Join(w.dir, "captf.yaml"))
	go func() { c.code <- a.run(context.Background(), args) }()
	return c
}

// ends waits for the command, and checks its exit code and texts that it has printed.
func (c *command) ends(code int, texts ...string) ended {
	c.Helper()
	c.await("the end", func() bool { return len(c.code) > 0 })
	e := ended{<-c.code, c.out.String(), c.err.String()}
	e.want(c.T, code, texts...)
	return e
}

func (c *command) await(what string, done func() bool) {
	c.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		hasEnded := len(c.code) > 0
		if done() {
			return
		}
		if hasEnded || time.Now().After(deadline) {
			c.Fatalf("still waiting for %s:\n%s%s", what, &c.out, &c.err)
		}
	}
}

func (c *command) awaitText(text string) {
	c.Helper()
	c.await(text, func() bool { return strings.Contains(c.err.String(), text) })
}

// job waits for a Job of the stack that has not ended.
func (c *command) job(stack string) (name string) {
	c.Helper()
	c.await("a Job of "+stack, func() bool {
		for _, job := range c.jobs() {
			if history.OwnerOf(job.ObjectMeta).Name == stack && len(job.Status.Conditions) == 0 {
				name = job.Name
			}
		}
		return name != ""
	})
	return name
}

// end ends the stack's next Job, and returns the files that this has been given.
func (c *command) end(stack string, e jobtest.End) (files string) {
	c.Helper()
	job := c.job(stack)
	c.await("the files of "+job, func() bool {
		secret, err := c.client.CoreV1().Secrets(c.namespace).Get(c.Context(), job+"-config", metav1.GetOptions{})
		for _, content := range secret.Data {
			files += string(content)
		}
		return err == nil
	})
	c.check(c.kubelet(c.namespace, stack).Run(c.Context(), job, e))
	return files
}

func (w *workshop) kubelet(namespace, stack string) jobtest.Kubelet {
	return jobtest.Kubelet{Client: w.client, Object: naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: stack, Cluster: stack}}
}

func (w *workshop) jobs() []batchv1.Job {
	list, err := w.client.BatchV1().Jobs(w.namespace).List(w.Context(), metav1.ListOptions{})
	w.check(err)
	return list.Items
}

// wantJobs checks of which stacks the namespace has Jobs. A stack stands in the list once for each of its Jobs.
func (w *workshop) wantJobs(want ...string) {
	w.Helper()
	var got []string
	for _, job := range w.jobs() {
		got = append(got, history.OwnerOf(job.ObjectMeta).Name)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.Errorf("there are Jobs of %v, want %v", got, want)
	}
}

func (w *workshop) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// withID returns outputs as a state has them.
func withID(id string) string { return `{"id":{"type":"string","value":"` + id + `"}}` }

// setsID is the end of an apply that has changed the output id.
func setsID(id string) jobtest.End {
	return jobtest.End{Message: `{"version":1,"op":"apply","changes":{"add":1,"outputChanges":1},"error":null}`, Serial: 1, Outputs: withID(id), Vouches: true}
}
