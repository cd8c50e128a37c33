package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestShimsErrorDoesNotEndAnOpenChange(t *testing.T) {
	const (
		nameless = `printf '\nError: it has failed\n' >&2; exit 1`
		creates  = logsStart + saysStart + saysEnd
		second   = "echo 'a_b.d: Creating...'\n"
	)
	for name, c := range map[string]struct {
		apply    string
		isCutOff bool
	}{
		"a create":                    {creates + second + nameless, true},
		"an update":                   {creates + "echo 'a_b.d: Modifying... [id=d]'\n" + nameless, true},
		"a create that has its error": {logsStart + saysStart + saysError + ">&2; " + nameless, false},
		"a delete":                    {creates + "echo 'a_b.d: Destroying... [id=d]'\n" + nameless, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTextRun(t, c.apply)
			code := result.ExitFailed
			if c.isCutOff {
				code = result.ExitPerson
			}
			r.command(ownApply, 1, code)
			if j, _ := r.storedRecords(); j.Pending() != c.isCutOff {
				t.Errorf("the journal is %+v\n%s", j, r.stderr)
			}
		})
	}
	// The log has shown the end of this create.
	newTextRun(t, logsStart+saysStart+logsError+"sleep 0.2; "+nameless).command(ownApply, 1, result.ExitFailed)
}

// A state in Secrets is protected only in the workspace default, so the warning shows which workspace a run has assumed.
func TestShimIsAskedForItsWorkspace(t *testing.T) {
	const once = `echo >>"$dir/asked"; `
	shell, _ := filepath.EvalSymlinks("/bin/sh") // it runs the stub, and so stands for a compiled runtime
	script := func(r *scriptRun) []string { return r.options.Bin[1:] }
	link := func(name string) func(*scriptRun) []string {
		return func(r *scriptRun) []string {
			if err := os.Symlink(shell, r.dir+"/"+name); err != nil {
				r.t.Fatal(err)
			}
			return []string{r.dir + "/" + name, r.dir + "/tofu"}
		}
	}
	for name, c := range map[string]struct {
		bin             func(*scriptRun) []string
		answer          string
		isAsked, isUsed bool
	}{
		"a script":                  {script, `echo prod$TF_CLI_ARGS$TF_CLI_ARGS_workspace$TF_LOG; echo a remark >&2`, true, true},
		"a link to another program": {link("terraform"), "echo prod", true, true},
		"a link to the runtime":     {link(filepath.Base(shell)), "echo prod", false, false},
		"the default":               {script, "echo default", true, false},
		"a banner":                  {script, "echo hello; echo prod", true, false},
		"no name":                   {script, "echo a/b", true, false},
		"a failure":                 {script, "echo prod; false", true, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newScriptRun(t)
			r.options.Bin, r.environ = c.bin(r), []string{"TF_CLI_ARGS=-var a=/", "TF_CLI_ARGS_workspace=/", "TF_LOG=/"}
			r.write("src/workspace.sh", once+c.answer)
			r.command("plan", 0, 0)
			asked, _ := os.ReadFile(r.dir + "/src/asked")
			if (len(asked) == 1) != c.isAsked || strings.Contains(r.stderr, "in the workspace default") != c.isUsed {
				t.Errorf("it was asked %d times\n%s", len(asked), r.stderr)
			}
		})
	}
}

func TestSelectionIsCheckedInTheFolderBehindAShim(t *testing.T) {
	r := newScriptRun(t)
	r.options.Bin = r.options.Bin[1:]
	r.write("src/.terraform/environment", "stage")
	r.write("src/workspace.sh", "echo default")
	if r.command("plan", 0, 0); r.stderr != "" {
		t.Errorf("the shim's workspace passes for another selection: %s", r.stderr)
	}
	r.write("src/workspace.sh", `echo default; printf prod >"$dir/.terraform/environment"`)
	if calls := r.command("plan", 1, result.ExitFailed); len(calls) > 0 || !strings.Contains(r.stderr, "another command has selected") {
		t.Errorf("the commands are %q\n%s", calls, r.stderr)
	}
}
