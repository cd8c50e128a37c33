//go:build integration

package compat

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestUnfinished goes on with the approved applies that 3f5b0a3 has left half done.
func TestUnfinished(t *testing.T) {
	s, server := unpack(t, "unfinished.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Root(t)+"/.tools/image-runtimes/tofu")
	s.namespace(server, "launched")
	stored := s.create(server, "launched")
	in := func(t *testing.T) person { return person{&shell{t: t, dir: s.dir, env: s.env}, server} }
	repeat := func(stack string) string {
		return "apply " + stack + " -f root --var n=1 --approve " + string(read(t, s.path(stack+"/hash")))
	}
	evicted := in(t).job(string(read(t, s.path("evicted/job"))))
	in(t).keepOnly(evicted.Name, stored.Jobs)

	t.Run("attach reads the launch and the handover", func(t *testing.T) {
		secrets := server.Clientset().CoreV1().Secrets("launched")
		handover, err := secrets.Get(t.Context(), evicted.Name+"-handover", metav1.GetOptions{})
		check(t, err)
		handover.OwnerReferences[0].UID = evicted.UID
		_, err = secrets.Update(t.Context(), handover, metav1.UpdateOptions{})
		check(t, err)
		out, _ := in(t).command("captf launch attach -n launched " + evicted.Name).CombinedOutput()
		if !strings.Contains(string(out), "a provisioner of terraform_data.cut[0] may have been interrupted") {
			t.Errorf("attach does not name the provisioner:\n%s", out)
		}
	})

	t.Run("an evicted apply resumes", func(t *testing.T) {
		p := in(t)
		r := p.finish(0, p.detach(repeat("evicted")))
		if r.Changes == nil || r.Changes.Add != 3 || r.Changes.Change != 1 {
			t.Errorf("changes = %+v, want three resources added and one changed", r.Changes)
		}
		p.wantNoDrift("evicted")
	})

	t.Run("a failed create is refused with a reason, and its root is known", func(t *testing.T) {
		p := in(t)
		r := p.finish(result.ExitPerson, p.detach(repeat("failed")))
		if !strings.Contains(r.Error.Tail, "terraform_data.cut[0]") {
			t.Errorf("error = %+v, want the resource whose create has failed", r.Error)
		}
		r = p.finish(0, p.detach("drift failed"))
		if r.Drift == nil || r.Drift.Create != 2 || r.Drift.Delete != 0 {
			t.Errorf("drift = %+v, want the rest of the unfinished apply", r.Drift)
		}
	})
}

func (p person) job(name string) *batchv1.Job {
	job, err := p.server.Clientset().BatchV1().Jobs("launched").Get(p.t.Context(), name, metav1.GetOptions{})
	check(p.t, err)
	return job
}
