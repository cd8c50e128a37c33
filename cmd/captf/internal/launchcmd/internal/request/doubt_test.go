package request

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// applies takes one stack through the command lines of several applies, each with the record of the one before.
type applies struct {
	*testing.T
	last *launch.Record
}

// parse returns the options of a command line. A flag with three dashes stands for a key of the stack file.
func parse(t *testing.T, op naming.Op, line string) *Options {
	t.Helper()
	o, flags := NewOptions(op), pflag.NewFlagSet("", pflag.ContinueOnError)
	o.AddFlags(flags)
	args := strings.Fields(line)
	for i, arg := range args {
		if key, isListed := strings.CutPrefix(arg, "---"); isListed {
			args[i] = "--" + key
			cmdline.MarkSupplied(flags.Lookup(key), args[i+1])
		}
	}
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	return o
}

// apply returns what would keep the apply from deleting one of several resources, or "".
func (a *applies) apply(line string) string {
	a.Helper()
	client := fake.NewClientset(
		&corev1.Secret{Name: "with-env", Namespace: "ns", Data: map[string][]byte{"TF_VAR_env": nil}},
		&corev1.Secret{Name: "without", Namespace: "ns"},
	)
	e := Env{
		Name: func() string { return "captf" }, Say: func(string, ...any) {},
		Connect: func() (kubernetes.Interface, string, error) { return client, "ns", nil },
	}
	r, err := parse(a.T, naming.Apply, "--auto-approve --image image "+line).Request(a.Context(), e, "tc/prod")
	if err != nil {
		a.Fatal(err)
	}
	job, files, err := r.Object.Complete(a.last, &state.Summary{Resources: 2})
	if err != nil {
		a.Fatal(err)
	}
	a.last = &launch.Record{Image: job.Image, Root: job.Root, Folder: job.Folder, VarFiles: job.VarFiles, Provenance: job.Provenance, Files: files}
	var doubt provenance.Doubt
	if job.Doubt != "" && doubt.Set(job.Doubt) != nil {
		a.Fatalf("the runner cannot read %s", job.Doubt)
	}
	return doubt.Stop(provenance.Plan{Loses: true, Keeps: true})
}

func TestVariableThatHasLostItsValue(t *testing.T) {
	const staging = `variable "env" { default = "staging" }`
	type step struct{ line, shell, root, tfvars string }
	typed, without := step{line: "--var env=prod"}, step{}
	declared := func(text string, s step) step { s.root = "variable \"env\" {\n" + text + "\n}"; return s }
	for name, tt := range map[string]struct {
		steps []step
		stops bool
	}{
		"a shell that lacks it":                    {[]step{{shell: "prod"}, without}, true},
		"a forgotten --var":                        {[]step{typed, without}, true},
		"a --var beside one of the stack file":     {[]step{{line: "---var size=1 --var env=prod"}, {line: "---var size=1"}}, true},
		"a repeat in between":                      {[]step{typed, {line: "--recorded"}, without}, true},
		"a --var of a repeat":                      {[]step{without, {line: "--recorded --var env=prod"}, without}, true},
		"a pattern that the Secret has no key for": {[]step{typed, {line: "--env-from-secret without --pass-env TF_VAR_*"}}, true},
		"a key that is not passed":                 {[]step{typed, {line: "--env-from-secret with-env"}}, true},
		"another list than the default": {[]step{
			declared("type = list(number)\ndefault = [1]", step{line: "--var env=[1,2]"}), declared("type = list(number)\ndefault = [1]", without),
		}, true},

		"another value":                      {[]step{typed, {shell: "blue"}}, false},
		"a var that leaves the stack file":   {[]step{{line: "---var env=prod"}, without}, false},
		"a move to the stack file, then out": {[]step{typed, {line: "---var env=prod"}, without}, false},
		"the default":                        {[]step{{shell: "staging"}, without}, false},
		"the default of that time":           {[]step{{shell: "staging"}, declared(`default = "next"`, without)}, false},
		"the new default":                    {[]step{typed, declared(`default = "prod"`, without)}, false},
		"the default, as a number":           {[]step{declared("default = 2", step{shell: "2"}), declared("default = 2", without)}, false},
		"the default, as a set": {[]step{
			declared("type = set(number)\ndefault = [1, 2]", step{shell: "[2,1]"}), declared("type = set(number)\ndefault = [1, 2]", without),
		}, false},
		"a move into a file of the folder":  {[]step{typed, {tfvars: `env = "prod"`}}, false},
		"a move into a --var-file":          {[]step{typed, {line: "--var-file prod.tfvars"}}, false},
		"a move into the Secret":            {[]step{typed, {line: "--env-from-secret with-env --pass-env TF_VAR_env"}}, false},
		"the same with a pattern":           {[]step{typed, {line: "--env-from-secret with-env --pass-env TF_VAR_*"}}, false},
		"a variable that the root has lost": {[]step{typed, {root: "locals {}"}}, false},
		"an ephemeral variable":             {[]step{declared("ephemeral = true", typed), declared("ephemeral = true", without)}, false},
		"a root in an image":                {[]step{{line: "--root /src --var env=prod"}, {line: "--root /src"}}, false},
		"after an apply without it":         {[]step{typed, without, without}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(filetest.Tree(t, map[string]string{"prod.tfvars": `env = "prod"`}))
			stack, stop := applies{T: t}, ""
			for _, s := range tt.steps {
				filetest.Put(t, "infra/main.tf", cmp.Or(s.root, staging)+"\nvariable \"size\" { default = 0 }")
				filetest.Put(t, "infra/terraform.tfvars", s.tfvars)
				if t.Setenv("TF_VAR_env", s.shell); s.shell == "" {
					_ = os.Unsetenv("TF_VAR_env") // Setenv has shown that it can be changed
				}
				if !strings.HasPrefix(s.line, "--r") {
					s.line += " -f infra"
				}
				stop = stack.apply(s.line)
			}
			if (stop != "") != tt.stops || tt.stops && !strings.Contains(stop, "--var for env, and this run has no value") {
				t.Errorf("the last apply gets %q", stop)
			}
		})
	}
}
