//go:build integration

package launch

import (
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/test/tools"
)

// runner runs captf-runner in the folder, without a Job, and returns what it prints.
func (s *site) runner(code int, flags string, more ...string) string {
	s.Helper()
	args := slices.Concat([]string{"run", "--bin", s.runtime}, strings.Fields(flags))
	if slices.Contains(args, "--local") {
		args = append(args, "--module", ".")
	}
	cmd := exec.CommandContext(s.Context(), tools.Build(s, "./cmd/captf-runner"), append(args, more...)...)
	cmd.Dir, cmd.Env = s.dir, append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.TempDir(), "CHECKPOINT_DISABLE=1"}, s.env...)
	said, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		s.Fatalf("%s %q: %v, want exit %d\n%s", flags, more, err, code, said)
	}
	return string(said)
}
