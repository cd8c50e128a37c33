package runner

import (
	"log/slog"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestRunRefusesWhatItWouldDrop(t *testing.T) {
	runs := map[string]struct {
		change  func(*podRun)
		refused bool
	}{
		"apply":            {func(*podRun) {}, true},
		"destroy":          {func(r *podRun) { r.options.Op = naming.Destroy }, true},
		"targeted":         {func(r *podRun) { r.options.Scope.Targets = []string{"a.b"} }, true},
		"another Job":      {func(r *podRun) { r.options.JobName = "mine" }, true},
		"drift":            {func(r *podRun) { r.options.Op = naming.Drift }, false},
		"a launcher's Job": {func(r *podRun) { r.options.JobName = launchersJob }, false},
		"CAPTF":            {func(r *podRun) { r.options.Dialect = result.CAPTF }, false},
		"approved": {func(r *podRun) {
			r.options.ExpectPlan = "p3:" + strings.Repeat("a", 64)
			r.options.PlanKeyFile = r.process.Account + "/token"
		}, false},
	}
	for _, pair := range []string{"TF_VAR_apps=[1]", "TF_VAR_apps=", "TF_CLI_ARGS=-var apps=[1]", "TF_CLI_ARGS_init=-backend-config=key=a", "TF_ENCRYPTION=x", "KUBE_HOST=x"} {
		for name, run := range runs {
			t.Run(pair+"/"+name, func(t *testing.T) {
				r := newPlainRun(t)
				r.write("src/main.tf", `variable "apps" { default = [] }`)
				r.options.BackendConfig = []string{"secret_suffix=s"}
				r.options.DryRun = true
				r.environ = []string{pair}
				run.change(r)
				variable, _, _ := strings.Cut(pair, "=")
				isInNoPlan := name == "approved" && variable == "TF_ENCRYPTION"
				if run.refused || isInNoPlan {
					r.ends(result.ExitUsage, variable)
				} else {
					r.ends(result.ExitDone)
				}
			})
		}
	}
}

func TestVariableThatIsNotNeededMayBeDropped(t *testing.T) {
	for name, change := range map[string]func(*podRun){
		"it is passed":      func(r *podRun) { r.options.PassEnv = []string{"TF_VAR_*"} },
		"a flag sets it":    func(r *podRun) { r.options.Vars = []string{"apps=x"} },
		"a file sets it":    func(r *podRun) { r.write("src/a.auto.tfvars", "apps = []") },
		"it is no variable": func(r *podRun) { r.write("src/main.tf", "") },
	} {
		t.Run(name, func(t *testing.T) {
			r := newPlainRun(t)
			r.write("src/main.tf", `variable "apps" { default = [] }`)
			r.environ = []string{"TF_VAR_apps=[1]", "KUBE_HOST=overridden"}
			change(r)
			r.ends(reachedInit)
		})
	}
}

func TestProviderThatLosesItsClusterStopsAnUnwatchedApply(t *testing.T) {
	const installs = `init) printf 'provider "registry.example/hashicorp/helm" {\n  version = "1.0.0"\n}\n' >.terraform.lock.hcl ;;`
	for job, code := range map[string]int{"": result.ExitUsage, launchersJob: result.ExitFailed} {
		r := newPlainRun(t)
		r.options.BackendConfig = nil
		r.options.JobName = job
		r.environ = []string{"KUBE_CTX=staging"}
		r.played(code, installs)
	}
}

func TestReplacedHomeIsNamedIfTheRootMayMissIt(t *testing.T) {
	const (
		installsHelm = `init) printf 'provider "registry.example/hashicorp/helm" {\n  version = "1.0.0"\n}\n' >.terraform.lock.hcl ;;`
		needsNetrc   = `init) [ -e "$HOME/.netrc" ] || { echo 'Error: no login' >&2; exit 1; } ;;`
	)
	for name, row := range map[string]struct {
		file, init string
		want       int
	}{
		"a provider reads it":  {".kube/config", installsHelm, 1},
		"the backend reads it": {".aws/config", "", 1},
		"nothing reads it":     {".kube/config", "", 0},
		"another login":        {".azure/config", installsHelm, 0},
		"init fails":           {".netrc", needsNetrc, 1},
		"init succeeds":        {".netrc", "", 0},
		"no login":             {".profile", needsNetrc, 0},
	} {
		warnings := func(passed ...string) int {
			r := newPlainRun(t)
			r.write("src/main.tf", s3Block)
			r.write(filepath.Join("home", row.file), "")
			r.useScript(row.init + printsVersion + "\napply) exit 1 ;;")
			r.options.BackendConfig, r.options.PassEnv = nil, passed
			res, err := Run(t.Context(), r.options, Host{Environ: []string{"HOME=" + filepath.Join(r.dir, "home")}, Log: slog.New(slog.NewTextHandler(&r.log, nil))})
			if passed != nil && row.want > 0 && res.Error.Step != "apply" {
				t.Errorf("%s: the advice does not lead to the apply: %v", name, err)
			}
			return strings.Count(r.log.String(), "--pass-env HOME")
		}
		if before, after := warnings(), warnings("HOME"); before != row.want || after != 0 {
			t.Errorf("%s: %d warnings, and %d with the flag; want %d and none", name, before, after, row.want)
		}
	}
}

func TestLowerParallelismIsNotDropped(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*Options)
		want   string
	}{
		"a plain Job":      {func(*Options) {}, "-parallelism=1"},
		"a launcher's Job": {func(o *Options) { o.JobName = launchersJob }, "-parallelism=1"},
		"the flag":         {func(o *Options) { o.Parallelism = 20 }, "-parallelism=20"},
		"CAPTF":            {func(o *Options) { o.Dialect = result.CAPTF }, ""},
	} {
		r := newPlainRun(t)
		r.options.DryRun = true
		r.environ = []string{"TF_CLI_ARGS_apply=-parallelism=1"}
		row.change(&r.options)
		out, _ := r.scripted(result.ExitDone, "")
		if got := regexp.MustCompile(`-parallelism=\d+`).FindString(out); got != row.want {
			t.Errorf("%s: want %q in\n%s", name, row.want, out)
		}
	}
}
