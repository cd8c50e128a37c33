package runner

import (
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestRunRefusesTargetsThatItWouldDrop(t *testing.T) {
	t.Chdir(filetest.Tree(t, map[string]string{"m/main.tf": ""}))
	for name, row := range map[string]struct {
		variable string
		change   func(*Options)
		refused  bool
	}{
		"apply":               {"TF_CLI_ARGS_apply", func(*Options) {}, true},
		"destroy":             {"TF_CLI_ARGS_destroy", func(o *Options) { o.Op = naming.Destroy }, true},
		"for all commands":    {"TF_CLI_ARGS", func(*Options) {}, true},
		"for another command": {"TF_CLI_ARGS_destroy", func(*Options) {}, false},
		"plan":                {"TF_CLI_ARGS", func(o *Options) { o.Op = naming.Plan }, false},
		"targeted":            {"TF_CLI_ARGS", func(o *Options) { o.Scope.Targets = []string{"a.c"} }, false},
		"approved":            {"TF_CLI_ARGS", func(o *Options) { o.ExpectPlan = "p3:" + strings.Repeat("a", 64) }, false},
		"CAPTF":               {"TF_CLI_ARGS", func(o *Options) { o.Dialect = result.CAPTF }, false},
	} {
		o := localOptions()
		row.change(&o)
		res, err := Run(t.Context(), o, Host{Environ: []string{row.variable + "=-exclude=a.b"}})
		if isRefused(res) != row.refused {
			t.Errorf("%s: exit %d: %v", name, res.ExitCode(), err)
		}
	}
}

// isRefused reports whether a run has ended with a usage error before its first step.
func isRefused(res *result.Result) bool {
	return res.ExitCode() == result.ExitUsage && len(res.Steps) == 0
}

func TestFilesThatStayInTheCopyOfTheRootAreNamed(t *testing.T) {
	for apply, want := range map[string]string{"echo new >app.env; mkdir out; : >out/key": `files="app.env, out/key"`, ":": ""} {
		r := newPlainRun(t)
		r.environ = []string{"PATH=" + os.Getenv("PATH")}
		r.write("src/main.tf", `variable "a" {}`)
		r.write("src/app.env", "the old one")
		r.options.Vars = []string{"a=b"}
		r.useScript("init) : >.terraform.lock.hcl ;;\napply) " + apply + "; exit 1 ;;")
		r.ends(result.ExitFailed)
		if log := r.log.String(); !strings.Contains(log, want) || strings.Contains(log, "absolute path") != (want != "") {
			t.Errorf("after %q, the log is:\n%s", apply, log)
		}
	}
}
