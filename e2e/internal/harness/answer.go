package harness

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

var told = regexp.MustCompile("`captf (state recover [^`]*)`")

// RecoverAsTold runs the captf command that the log of a run names, with these further flags, and returns its output.
func RecoverAsTold(t *testing.T, log string, flags ...string) string {
	t.Helper()
	command := told.FindStringSubmatch(log)
	if command == nil {
		t.Fatalf("the log names no command:\n%s", log)
	}
	out, err := exec.Command(tools.Build(t, "./cmd/captf"), append(strings.Fields(command[1]), flags...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", command[1], err, out)
	}
	return string(out)
}
