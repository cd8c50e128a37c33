//go:build integration

package local

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestRefusalsOfExecNameLocalCommands(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Write(t, "main.tf", withFiles+`output "word" { value = "first" }`)
		f.Must(t, 0, "apply", "--state=prod")
		advised := func(command ...string) string {
			o := f.Must(t, result.ExitUsage, "exec", append([]string{"--state=prod", "--"}, command...)...)
			_, rest, _ := strings.Cut(o.Stderr, "`")
			line, _, _ := strings.Cut(rest, "`")
			return strings.Replace(line, "statesrv", tools.Build(t, "./cmd/statesrv"), 1)
		}
		const edit = ` | sed -E 's/first/second/; s/"serial": ?/&1/' >FILE && `
		shell := exec.Command("sh", "-c", advised("state", "pull")+edit+advised("state", "push")+" && "+advised("output"))
		shell.Dir, shell.Env = f.Dir, f.Env
		if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), `word = "second"`) {
			t.Errorf("%s: %v\n%s", shell, err, out)
		}
	})
}
