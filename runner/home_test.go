package runner

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestPathThatOnlyTheRealHomeHas(t *testing.T) {
	const listsCerts = `locals { a = fileset(pathexpand("~/certs"), "*") }`
	for name, row := range map[string]struct {
		root           string
		change         func(*podRun)
		warns, refuses bool
	}{
		"a fileset":       {root: listsCerts, warns: true, refuses: true},
		"HOME is passed":  {root: listsCerts, change: func(r *podRun) { r.options.PassEnv = []string{"HOME"} }},
		"a plan":          {root: listsCerts, warns: true, change: func(r *podRun) { r.options.Op = naming.Plan }},
		"a destroy":       {root: listsCerts, warns: true, change: func(r *podRun) { r.options.Op = naming.Destroy }},
		"an empty folder": {root: `locals { a = fileset(pathexpand("~/empty"), "*") }`, warns: true},
		"no such folder":  {root: `locals { a = fileset(pathexpand("~/other"), "*") }`},
		"a file":          {root: `locals { a = file("~/certs/ann.crt") }`, warns: true},
		"a variable":      {root: `variable "a" {}`, warns: true, change: func(r *podRun) { r.options.Vars = []string{"a=~/certs"} }},
		"init fails":      {root: listsCerts, warns: true, change: func(r *podRun) { r.useScript(printsVersion + "\ninit) exit 1 ;;") }},
		"a called module": {warns: true, refuses: true, change: func(r *podRun) {
			r.write("src/called/main.tf", listsCerts)
			r.useScript(`init) mkdir -p "$TF_DATA_DIR/modules"; echo '{"Modules": [{"Key": "a", "Dir": "called"}]}' >"$TF_DATA_DIR/modules/modules.json" ;;`)
		}},
		"an approval": {root: listsCerts, warns: true, change: func(r *podRun) {
			r.options.ExpectPlan, r.options.PlanKeyFile = "p3:"+strings.Repeat("0", 64), r.process.Account+"/token"
		}},
	} {
		r := newPlainRun(t)
		r.write("src/main.tf", row.root)
		r.write("home/certs/ann.crt", "")
		must(t, os.Mkdir(filepath.Join(r.dir, "home/empty"), 0o700))
		r.useScript(printsVersion + "\napply|plan|destroy) exit 1 ;;")
		if row.change != nil {
			row.change(r)
		}
		res, err := Run(t.Context(), r.options, Host{Environ: []string{"HOME=" + filepath.Join(r.dir, "home")}, Log: slog.New(slog.NewTextHandler(&r.log, nil))})
		if refused := res.ExitCode() == result.ExitUsage; refused != row.refuses || (refused && !strings.Contains(err.Error(), "~/certs")) {
			t.Errorf("%s: exit %d: %v", name, res.ExitCode(), err)
		}
		if strings.Contains(r.log.String(), "--pass-env HOME") != row.warns {
			t.Errorf("%s: want a warning: %t\n%s", name, row.warns, &r.log)
		}
	}
}
