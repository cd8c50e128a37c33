//go:build integration

package resume

import (
	"strings"
	"syscall"
	"testing"
)

const twoUpdates = `
resource "probe_file" "first" {
  path    = "${var.files}/first"
  content = var.release
}
resource "probe_file" "second" {
  path    = "${var.files}/second"
  content = probe_file.first.content
}`

// No table has the probe's type, and the runner does not kill its provider.
func TestUpdatesWithoutEvidenceAreNamed(t *testing.T) {
	s := applied(t, "kubernetes", twoUpdates)
	s.approve("--var", "release=two")
	s.interrupt("apply", "before-update-first", syscall.SIGTERM)
	if o := s.run(0, "plan", s.flags...); !hasLine(o.Stderr, "never sent", "probe_file.first") {
		t.Errorf("the plan does not name the cancelled update\n%s", o)
	}

	s.interrupt("apply", "after-update-second", syscall.SIGKILL)
	o := s.apply(0)
	if !hasLine(o.Stderr, "the plan no longer shows its update", "probe_file.second") || hasLine(o.Stderr, "WARN", "probe_file.first") {
		t.Errorf("want a warning of the second update, and none of the first, which has succeeded since\n%s", o)
	}
	s.wantCalls("update first", "update second")
}

func hasLine(log, text, address string) bool {
	for line := range strings.Lines(log) {
		if strings.Contains(line, text) && strings.Contains(line, address) {
			return true
		}
	}
	return false
}
