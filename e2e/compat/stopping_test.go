//go:build integration

package compat

import (
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/original"
	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// TestStopping evicts a Job of 9b703f0e. The Job that follows it must keep the launch's --on-unknown stop.
func TestStopping(t *testing.T) {
	p := person{unpack(t, "stopping.tar.gz"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.create(p.server, "launched")
	p.wantAnswers()

	first := string(read(t, p.path("queued")))
	p.makeOriginal(first)
	attach, err := child.Start(p.command("captf launch attach -n launched "+first), p.path("log"))
	check(t, err)
	t.Cleanup(attach.Kill)
	harness.Until(t, "attach follows the Job", func() bool { return attach.Died() != nil || strings.Contains(attach.Tail(), "has no pod yet") })
	evicted := jobtest.End{Code: result.ExitRetry, Disrupted: true, NoPod: true, Condition: batchv1.JobReasonPodFailurePolicy}
	check(t, jobtest.Kubelet{Client: p.server.Clientset(), Object: naming.Object{Namespace: "launched"}}.Run(t.Context(), first, evicted))

	var args []string
	harness.Until(t, "a second Job", func() bool {
		if err := attach.Died(); err != nil {
			t.Fatalf("%v\n%s", err, attach.Tail())
		}
		jobs, err := p.server.Clientset().BatchV1().Jobs("launched").List(t.Context(), metav1.ListOptions{})
		check(t, err)
		for _, job := range jobs.Items {
			if len(job.Status.Conditions) == 0 {
				args = job.Spec.Template.Spec.Containers[0].Args
			}
		}
		return args != nil
	})
	if !slices.Contains(args, "--on-unknown=stop") {
		t.Errorf("the second Job runs %q", args)
	}
}

// makeOriginal writes the new UID of a loaded Job into its mark and its config Secret. Otherwise it counts as a copy.
func (p person) makeOriginal(name string) {
	job, client, ctx := p.job(name), p.server.Clientset(), p.t.Context()
	job.Annotations[jobmark.Original] = original.Job{UID: job.UID, Created: job.CreationTimestamp.Time}.Encode()
	_, err := client.BatchV1().Jobs("launched").Update(ctx, job, metav1.UpdateOptions{})
	check(p.t, err)
	config, err := client.CoreV1().Secrets("launched").Get(ctx, name+"-config", metav1.GetOptions{})
	check(p.t, err)
	config.OwnerReferences[0].UID = job.UID
	_, err = client.CoreV1().Secrets("launched").Update(ctx, config, metav1.UpdateOptions{})
	check(p.t, err)
}

// TestOpenQuestion repeats an apply of 9b703f0e that has asked about a create, without the flag that made it ask.
func TestOpenQuestion(t *testing.T) {
	s, server := unpack(t, "open.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "terraform"))
	s.namespace(server, "killed")
	s.create(server, "killed")
	s.run(result.ExitPerson, s.killedRun("apply")+s.inSecrets(server))
	if listed := s.run(0, "captf state recover -n killed --suffix killed"); !strings.Contains(listed, "probe_file.slow") {
		t.Errorf("the question is gone:\n%s", listed)
	}
}
