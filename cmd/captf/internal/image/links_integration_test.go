//go:build integration

package image

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// TestLinkedRuntime has the runtime where a package manager installs it.
func TestLinkedRuntime(t *testing.T) {
	c := real(t, tools.Runtimes(t)[1])
	c.files["usr/bin/terraform"] = c.files["captf/runtime"]
	c.files["captf/runtime"] = entry{mode: 0o777, link: "../usr/bin/terraform"}
	if found := looked(t, c).Check(t.Context(), true); Failed(found) || !strings.HasPrefix(found[0].Message, "terraform 1.") {
		t.Errorf("findings: %v", found)
	}
}
