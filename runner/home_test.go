package runner

import (
	"cmp"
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
		"a command":       {root: `locals { a = "cat ~/certs/ann.crt | login" }`, warns: true},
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

func TestApplyDestroysNothingIfItMissesAPathOfTheRealHome(t *testing.T) {
	const (
		namesPath = `locals { a = pathexpand("~/certs") }`
		deletes   = `"change": {"actions": ["delete"]}`
		replaces  = `"change": {"actions": ["delete", "create"]}`
	)
	stateWith := func(object string) string { return `{"address": "module.m.a.b", "mode": "managed", ` + object + `}` }
	for name, row := range map[string]struct {
		root, planned, state string
		change               func(*Options)
		isBlocked            bool
	}{
		"a delete":                  {root: namesPath, planned: deletes, isBlocked: true},
		"a replacement":             {root: namesPath, planned: replaces, isBlocked: true},
		"a variable":                {root: `variable "a" {}`, planned: deletes, isBlocked: true, change: func(o *Options) { o.Vars = []string{"a=~/certs"} }},
		"a path with a space":       {root: `locals { a = "~/my key" }`, planned: deletes, isBlocked: true},
		"beside a tainted leftover": {root: namesPath, planned: deletes, state: stateWith(`"tainted": true, "deposed_key": "1"`), isBlocked: true},
		"an update":                 {root: namesPath, planned: `"change": {"actions": ["update"]}`},
		"a tainted object":          {root: namesPath, planned: deletes, state: stateWith(`"tainted": true`)},
		"a deposed object":          {root: namesPath, planned: `"deposed": "1", ` + deletes},
		"--replace":                 {root: namesPath, planned: `"action_reason": "replace_by_request", ` + replaces},
		"a command":                 {root: `locals { a = "ls ~/certs" }`, planned: deletes},
		"a command with arguments":  {root: `locals { a = "~/certs/ann.crt --flag" }`, planned: deletes},
		"a path that no home has":   {root: `locals { a = "~/other" }`, planned: deletes},
		"HOME is passed":            {root: namesPath, planned: deletes, change: func(o *Options) { o.PassEnv = []string{"HOME"} }},
		"a destroy":                 {root: namesPath, planned: deletes, change: func(o *Options) { o.Op = naming.Destroy }},
		"CAPTF":                     {root: namesPath, planned: deletes, change: func(o *Options) { o.Dialect = result.CAPTF }},
		"deletes are allowed":       {root: namesPath, planned: deletes, change: func(o *Options) { o.GuardDeletes, o.InputsHash, o.AllowDeletesHash = true, "a", "a" }},
	} {
		t.Run(name, func(t *testing.T) {
			r := newHomeRun(t, row.root)
			if row.change != nil {
				row.change(&r.options)
			}
			script := `show) echo '{"format_version": "1.2", "resource_changes": [{"address": "module.m.a.b", "mode": "managed", ` + row.planned + `}],
"prior_state": {"format_version": "1.0", "values": {"root_module": {"resources": [` + row.state + `]}}}}'; exit ;;
plan) exit 2 ;;
apply|destroy) exit 1 ;;`
			code, texts := result.ExitFailed, []string{string(r.options.Op) + ": exit 1"}
			if row.isBlocked {
				code, texts = result.ExitPerson, []string{"without ~/", "module.m.a.b (", "--pass-env HOME", "--plan-key-file"}
			}
			_, message := r.scripted(code, script)
			for _, text := range texts {
				if !strings.Contains(message, text) {
					t.Errorf("the error lacks %q: %s", text, message)
				}
			}
		})
	}
}

func TestDefaultBelowHomeCountsUnlessTheRunOverridesIt(t *testing.T) {
	declared := func(more string) string { return "variable a {\n default = \"~/certs\"\n" + more + "\n}\n" }
	const inJSON = `{"variable": {"a": {"default": "~/certs"}, "b": {}}}`
	for name, row := range map[string]struct {
		root, json, called, values, env string
		isBlocked                       bool
	}{
		"no value":              {root: declared(""), isBlocked: true},
		"a value":               {root: declared(""), values: `a = "/etc"`},
		"a value below ~":       {root: declared(""), values: `a = "~/my key"`, isBlocked: true},
		"the environment":       {root: declared(""), env: "TF_VAR_a=/etc"},
		"an empty value there":  {root: declared("nullable = false"), env: "TF_VAR_a="},
		"null":                  {root: declared(""), values: "a = null"},
		"null is allowed":       {root: declared("nullable = true"), values: "a = null"},
		"null is the default":   {root: declared("nullable = false"), values: "a = null", isBlocked: true},
		"another use":           {root: declared("") + `locals { b = "~/certs" }`, values: `a = "/etc"`, isBlocked: true},
		"a module's namesake":   {root: declared(""), called: declared(""), values: `a = "/etc"`, isBlocked: true},
		"JSON":                  {json: inJSON, values: `a = "/etc"`},
		"JSON, another's value": {json: inJSON, values: `b = "/etc"`, isBlocked: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newHomeRun(t, row.root)
			r.write("src/more.tf.json", cmp.Or(row.json, "{}"))
			r.write("src/called/main.tf", row.called)
			r.write("src/terraform.tfvars", row.values)
			r.environ, r.options.PassEnv = append(r.environ, strings.Fields(row.env)...), []string{"TF_VAR_*"}
			code := result.ExitFailed // it has reached the apply
			if row.isBlocked {
				code = result.ExitPerson
			}
			_, message := r.scripted(code, `init) mkdir -p "$TF_DATA_DIR/modules"
echo '{"Modules": [{"Key": "", "Dir": "."}, {"Key": "a", "Dir": "called"}]}' >"$TF_DATA_DIR/modules/modules.json" ;;
show) echo '{"format_version": "1.2", "resource_changes": [{"address": "a.b", "mode": "managed", "change": {"actions": ["delete"]}}]}'; exit ;;
plan) exit 2 ;;
apply) exit 1 ;;`)
			if strings.Contains(message, "apply: exit 1") == row.isBlocked {
				t.Errorf("the error is: %s", message)
			}
		})
	}
}

func newHomeRun(t *testing.T, root string) *podRun {
	r := newPlainRun(t)
	r.write("src/main.tf", root)
	r.write("home/certs/ann.crt", "")
	r.write("home/my key", "")
	r.environ = []string{"HOME=" + filepath.Join(r.dir, "home")}
	return r
}

func TestGuardOfTheHomeDoesNotGoOnWithoutItsPlan(t *testing.T) {
	r := newHomeRun(t, `locals { a = "~/certs" }`)
	r.scripted(result.ExitFailed, "plan) exit 2 ;;\nshow) exit 1 ;;\napply) exit 0 ;;")
}

func TestCLIConfigThatTheRuntimeDoesNotReadIsNamed(t *testing.T) {
	for name, row := range map[string]struct {
		file, variable string
		given, warns   bool
	}{
		"Terraform's":            {file: "home/.terraformrc", warns: true},
		"OpenTofu's":             {file: "home/.tofurc", warns: true},
		"a variable's":           {file: "company.tfrc", variable: "company.tfrc", warns: true},
		"a variable without one": {file: "home/.tofurc", variable: "missing.tfrc"},
		"none":                   {file: "home/.profile"},
		"the flag is given":      {file: "home/.tofurc", given: true},
	} {
		r := newHomeRun(t, "")
		file := filepath.Join(r.dir, row.file)
		r.write(row.file, "# hunter2")
		r.options.DryRun, r.options.PassEnv = true, []string{"HOME"}
		if row.variable != "" {
			r.environ = append(r.environ, "TF_CLI_CONFIG_FILE="+filepath.Join(r.dir, row.variable))
		}
		if row.given {
			r.options.CLIConfig = file
		}
		r.ends(result.ExitDone)
		if log := r.log.String(); strings.Contains(log, "--cli-config "+file) != row.warns || strings.Contains(log, "hunter2") {
			t.Errorf("%s: want a warning: %t\n%s", name, row.warns, log)
		}
	}
}

func TestFailedInitSaysHowSSHFindsItsKey(t *testing.T) {
	for command, warns := range map[string]bool{"": true, "ssh -i key": false} {
		r := newHomeRun(t, "")
		r.write("home/.ssh/id_ed25519", "")
		r.environ = append(r.environ, "GIT_SSH_COMMAND="+command)
		r.useScript(printsVersion + "\ninit) exit 1 ;;")
		r.ends(reachedInit)
		if log := r.log.String(); strings.Contains(log, "GIT_SSH_COMMAND") != warns || strings.Contains(log, "--pass-env HOME") {
			t.Errorf("with %q, want a warning: %t\n%s", command, warns, log)
		}
	}
}
