package runner

import (
	"context"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/proc"
)

// askWorkspace returns the workspace that the runtime works in, if a shim may have set TF_WORKSPACE for it. A shim is a
// script in the runtime's place, or a link to another program, such as mise. The result is "" for any other runtime, and
// unless the whole answer is one name.
func (p *inPlace) askWorkspace(ctx context.Context) string {
	bin := p.options.Bin[0]
	if target, _ := filepath.EvalSymlinks(bin); !proc.IsScript(bin) && filepath.Base(target) == filepath.Base(bin) {
		return ""
	}
	args := slices.Clone(p.options.Bin[1:])
	if p.given.Dir != "" {
		args = append(args, "-chdir="+p.given.Dir)
	}
	ctx, cancel := p.steps.Stop.Context(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, bin, append(args, "workspace", "show")...)
	// A flag in TF_CLI_ARGS would make the command fail, and a log may go to standard output.
	cmd.Env = slices.DeleteFunc(slices.Clone(p.host.Environ), func(pair string) bool {
		return strings.HasPrefix(pair, "TF_CLI_ARGS") || strings.HasPrefix(pair, "TF_LOG")
	})
	cmd.WaitDelay = time.Second // a process that the shim leaves in the background may keep its output open
	answer, _ := cmd.Output()
	name := strings.TrimSpace(string(answer))
	if cmd.ProcessState.ExitCode() != 0 || url.PathEscape(name) != name { // the runtimes' own rule for a name
		return ""
	}
	return name
}
