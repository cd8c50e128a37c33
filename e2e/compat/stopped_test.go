//go:build integration

package compat

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestStopped reads what e72d6b80 has recorded of a stop's cause, a cut-off update, a forgotten state and an original Job.
func TestStopped(t *testing.T) {
	p := person{unpack(t, "stopped.tar.gz"), kubetest.Shared(t)}
	p.env = append(p.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Quick(t, tools.Bin(t, "tofu")), "CAPTF_PROVIDERS="+tools.Mirror(t))
	p.namespace(p.server, "launched")
	p.create(p.server, "launched")
	p.wantAnswers() // the history has the cause

	p.finish(0, p.detach("plan cut -f root --var n=1 --refresh=false"))
	notes, _, _ := strings.Cut(p.run(0, "captf plan show cut -n launched"), "\n\n")
	if !strings.Contains(notes, "interrupted") || !strings.Contains(notes, "probe_file.updated") {
		t.Errorf("the plan does not name the update that was interrupted:\n%s", notes)
	}

	p.detach("apply old --image stock -f root --var n=0") // without its mark, the backup would stand for a lost state

	copied := p.finish(result.ExitPerson, string(read(t, p.path("queued"))))
	if copied.Error.Reason != result.ReasonCopy {
		t.Errorf("error = %+v, want the refusal of a copy", copied.Error)
	}
}
