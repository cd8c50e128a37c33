//go:build integration

package local

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestLocalErrors has a person with a laptop make mistakes. No error may mention an image, because
// there is none.
func TestLocalErrors(t *testing.T) {
	for name, row := range map[string]struct {
		flags []string
		says  string
	}{
		"module missing":       {[]string{"--module", "DIR/nowhere"}, "--module"},
		"module empty":         {[]string{"--module", "DIR/files"}, "--module"},
		"module not named":     {[]string{"--module", "/captf/module"}, "--module"},
		"root for module":      {[]string{"--root", "envs/prod"}, "--local takes no --root: use --local --module envs/prod"},
		"root from git":        {[]string{"--root", "git::https://127.0.0.1/infra"}, "into a directory, and use --local --module DIRECTORY"},
		"root in an archive":   {[]string{"--root", "root.tar.gz//prod"}, "into a directory, and use --local --module DIRECTORY"},
		"runtime missing":      {[]string{"--bin", "DIR/nowhere"}, "--bin"},
		"runtime is no such":   {[]string{"--bin", "/bin/true"}, "--bin"},
		"variables missing":    {[]string{"--var-file", "DIR/nowhere.tfvars"}, "--var-file"},
		"variables are folder": {[]string{"--var-file", "DIR/files"}, "--var-file"},
		"mirror missing":       {[]string{"--providers", "DIR/nowhere"}, "--providers"},
		"mirror is a folder":   {[]string{"--providers", "DIR/files"}, "--providers"},
		"another backend, too": {[]string{"--backend-config", "address=http://127.0.0.1:9/x"}, "--local"},
	} {
		t.Run(name, func(t *testing.T) {
			f := harness.NewHarmless(t)
			f.Backend = harness.NewLocal(t, f)
			o := f.Run(t, "apply", harness.OnlyFlags(row.flags...)(f)...)
			if text := harness.LastLine(o.Stderr); o.Code == 0 || strings.Contains(text, "image") || !strings.Contains(text, row.says) {
				t.Errorf("exit %d: %s", o.Code, text)
			}
		})
	}
}

// TestDriftForPerson has somebody delete one file and change another one: the summary must name both.
func TestDriftForPerson(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Must(t, 0, "apply")
		harness.Overwrite(t, filepath.Join(f.Files, "first"), "somebody else's")
		if err := os.Remove(filepath.Join(f.Files, "second")); err != nil {
			t.Fatal(err)
		}
		o := f.Must(t, 0, "drift")
		for _, want := range []string{"drift: ", "probe_file.first (changed outside)", "probe_file.second[0] (deleted outside)"} {
			if !strings.Contains(o.Stdout, want) {
				t.Errorf("the summary lacks %q\n%s", want, o)
			}
		}
		o = f.Must(t, 0, "refresh") // the check has left that to it
		harness.CheckText(t, o.Stdout+o.Stderr, []string{": 1 changed outside, 1 forgotten\n", "did not find: probe_file.second[0]"})
		o = f.Must(t, 0, "drift")
		if !strings.Contains(o.Stdout, "probe_file.second[0] (missing)") {
			t.Errorf("the second summary does not name what is missing\n%s", o)
		}
		o = f.Must(t, 0, "destroy")
		if !regexp.MustCompile(`(?s)  destroy  \d+ bytes.*  refresh  \d+ bytes`).MatchString(o.Stdout) {
			t.Errorf("the history does not name the operations\n%s", o)
		}
	})
}

// TestResultThatCannotBeWritten writes the result to a stream that accepts no data. This only shows
// at the end, and the last line must say so.
func TestResultThatCannotBeWritten(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		o := f.Run(t, "apply", "--result", "/dev/full")
		if o.Code != result.ExitFailed {
			t.Errorf("exit %d, want %d\n%s", o.Code, result.ExitFailed, o)
		}
		harness.CheckText(t, harness.LastLine(o.Stderr), []string{"result file /dev/full", "no space left", "2 added", "--result"})
		f.WantState(t, harness.Both...)
	})
}

// TestRefusedCredentials gives the state server a wrong password, or no user.
func TestRefusedCredentials(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ from, to string }{
		"wrong password": {"password=", "password=wrong-"},
		"no user":        {"username=runner", "update_method=POST"},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.NewHTTP)
				for i := range f.Env {
					f.Env[i] = strings.Replace(f.Env[i], row.from, row.to, 1)
				}
				o := f.Must(t, result.ExitFailed, "apply")
				if e := o.Result.Error; e.Reason != result.ReasonCredentials || e.Step != "init" {
					t.Errorf("error = %+v, want refused credentials\n%s", e, o)
				}
				harness.CheckText(t, harness.LastLine(o.Stderr), []string{"refused", "password", "--backend-config", "CAPTF_BACKEND_CONFIG"})
			})
		})
	}
}
