//go:build integration

package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// TestUnattended reads what fbfa05a0 has recorded of a plain Job's pods, of an update in doubt, and of the time of a forget.
func TestUnattended(t *testing.T) {
	s, server := unpack(t, "unattended.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Quick(t, tools.Bin(t, "tofu")))
	s.namespace(server, "launched")
	s.create(server, "launched")
	s.wantAnswers()
	in := func(t *testing.T) person { return person{&shell{t: t, dir: s.dir, env: s.env}, server} }

	t.Run("the lock of a recorded pod is released", func(t *testing.T) {
		suffix := naming.Suffix(naming.Object{Kind: naming.Cluster, Namespace: "launched", Name: "plain"})
		pods, err := podlease.Read(t.Context(), server.Clientset().CoordinationV1().Leases("launched"), suffix)
		if err != nil || pods.Run == "" || pods.Pod != "plain-second" || !slices.Equal(pods.Earlier, []string{"plain-first"}) {
			t.Errorf("the record of pods is %+v: %v", pods.Record, err)
		}
		p := in(t)
		r := p.finish(0, p.detach("apply plain --image stock -f plain"))
		if r.Lock == nil || r.Lock.ForceUnlock == nil || r.Lock.ForceUnlock.Outcome != result.OutcomeReleased {
			t.Errorf("lock = %+v, want that of the second pod released", r.Lock)
		}
	})

	t.Run("an update stays in doubt until it is dismissed", func(t *testing.T) {
		p := in(t)
		const status, inDoubt = "captf status -n launched -o json", `"updatesInDoubt"`
		if out := p.run(0, status); !strings.Contains(out, inDoubt) || !strings.Contains(out, "probe_file.secret") {
			t.Errorf("the status lacks the update:\n%s", out)
		}
		p.run(0, "captf state recover doubted -n launched --dismiss probe_file.secret")
		if out := p.run(0, status); strings.Contains(out, inDoubt) {
			t.Errorf("the status still has the update:\n%s", out)
		}
	})

	t.Run("a forget has its time", func(t *testing.T) {
		out, _ := in(t).command("captf doctor old -n launched").CombinedOutput()
		if !strings.Contains(string(out), "was forgotten at 2026-12-31 08:24:55Z") {
			t.Errorf("the doctor lacks the time:\n%s", out)
		}
	})
}
