//go:build matrix

package install

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

func TestDemoWarnsOfNothing(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "make", "-C", tools.Root(t), "demo").CombinedOutput()
	if err != nil || strings.Contains(string(out), "level=WARN") {
		t.Errorf("make demo: %v\n%s", err, out)
	}
}
