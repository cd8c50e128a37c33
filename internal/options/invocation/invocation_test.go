package invocation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/runner/naming"
)

func noEnv(string) string { return "" }

func TestOtherCommandsAreLeftAlone(t *testing.T) {
	for _, line := range []string{"", "-version", "init -lock=false", "-chdir=x output -json", "workspace select plan", "-help apply", "-v apply", "-chdir apply", "-later output", "apply -help", "plan -h", "applyx"} {
		if in, err := Parse(strings.Fields(line), noEnv); in.Op != "" || err != nil {
			t.Errorf("%q is taken for %q: %v", line, in.Op, err)
		}
	}
}

func TestWhatIsNotUnderstood(t *testing.T) {
	for line, want := range map[string]string{
		"apply":                                   "neither -auto-approve nor a plan file",
		"destroy -auto-approve=false":             "neither -auto-approve",
		"apply -refresh-only plan":                "does not fit",
		"plan -refresh-only":                      "not defined: -refresh-only",
		"apply -auto-approve -exclude=a.b":        "not defined: -exclude",
		"apply -auto-approve -out=plan":           "not defined: -out",
		"destroy -auto-approve -destroy":          "not defined: -destroy",
		"plan -generate-config-out=new.tf":        "not defined",
		"plan -consolidate-errors":                "not defined",
		"plan -deprecation":                       "needs an argument",
		"plan -lock=false":                        "-lock=false",
		"plan -parallelism=0":                     "-parallelism",
		"plan -lock-timeout=5":                    "-lock-timeout",
		"plan -var":                               "needs an argument",
		"plan folder":                             "does not fit",
		"destroy plan":                            "does not fit",
		"apply plan -no-color":                    "does not fit",
		"apply -target=a.b plan":                  "does not fit",
		"apply -destroy plan":                     "does not fit",
		"apply -auto-approve -var a=1 b=secret c": "does not fit",
	} {
		in, err := Parse(strings.Fields("-chdir=app "+line), noEnv)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") || in.Op == "" || in.Dir != "app" {
			t.Errorf("%s gives %+v and the error %v, want %q", line, in, err, want)
		}
	}
}

func TestEachSpellingOfChdir(t *testing.T) {
	for global, needsNewTofu := range map[string]bool{
		"-chdir=plan": false, "--chdir=plan": true, "-chdir plan": true, "--chdir plan": true, "-chdir=other -chdir=plan": true, "-chdir=plan -help=false": true,
	} {
		in, err := Parse(strings.Fields(global+" apply -auto-approve"), noEnv)
		if err != nil || in.Op != naming.Apply || in.Dir != "plan" || in.NeedsNewTofu != needsNewTofu {
			t.Errorf("%s gives %+v, %v", global, in, err)
		}
		if in, _ := Parse(strings.Fields(global+" state rm a.b"), noEnv); !in.EditsState {
			t.Errorf("%s hides an edit of the state", global)
		}
	}
}

func TestUnknownGlobalFlagHidesNoOperation(t *testing.T) {
	for _, global := range []string{"-later", "-later=value", "--later value", "---"} {
		if in, err := Parse(strings.Fields(global+" apply -auto-approve"), noEnv); err == nil || in.Op != naming.Apply {
			t.Errorf("%s gives %+v, %v", global, in, err)
		}
	}
}

func TestFlagsOfNewerRuntimes(t *testing.T) {
	for flags, onlyAsGiven := range map[string]bool{
		"-show-sensitive": false, "-consolidate-warnings=false": false, "-deprecation module:none": false, "-lint=all": false, "-minimal-refresh=false": false,
		"-json-into events": true, "-suppress-forget-errors": true, "-minimal-refresh": true, "-policies=a --policies b": true,
	} {
		in, err := Parse(strings.Fields("apply "+flags+" plan"), noEnv)
		if err != nil || in.SavedPlan != "plan" || in.OnlyAsGiven != onlyAsGiven || in.MinimalRefresh != (flags == "-minimal-refresh") {
			t.Errorf("%s gives %+v, %v", flags, in, err)
		}
	}
}

func TestArgumentsFromTheEnvironment(t *testing.T) {
	env := map[string]string{"TF_CLI_ARGS": `-var 'a=b c'`, "TF_CLI_ARGS_apply": `-auto-approve -var="a=\"first\"" -target=x.y[\"k\"]`, "TF_CLI_ARGS_plan": "-nonsense"}
	getenv := func(name string) string { return env[name] }
	in, err := Parse([]string{"apply", "-var=a=last"}, getenv)
	if want := []string{`-var=a="first"`, "-var=a=b c", "-var=a=last"}; err != nil || !slices.Equal(in.Variables, want) || in.Scope.Targets[0] != `x.y["k"]` {
		t.Errorf("got %+v, %v", in, err)
	}
	for _, value := range []string{"-var a=1; -destroy", "-var 'a=1", `-var a=\t`, "-var ''", "-var a=`id`", "-var a=$(id)", "-var a=1 >log"} {
		env["TF_CLI_ARGS"] = value
		if _, err := Parse([]string{"apply"}, getenv); err == nil || strings.Contains(err.Error(), "a=") {
			t.Errorf("%s gives the error %v", value, err)
		}
	}
}

// However a command line spells its flags, and wherever it has them, it means the same. One unknown flag is enough for
// an error.
func TestAnySpellingIsUnderstood(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	values := []string{"a=b", "-lock=false", "--", "x = y z", "-help", "é=\"\n", "plan"}
	for range 2000 {
		want := Invocation{Op: []naming.Op{naming.Plan, naming.Apply, naming.Destroy}[random.IntN(3)], Parallelism: 10}
		flags := [][]string{{"-auto-approve"}}
		add := func(name, value string) {
			spellings := [][]string{{"-" + name, value}, {"-" + name + "=" + value}, {"--" + name, value}, {"--" + name + "=" + value}}
			flags = append(flags, spellings[random.IntN(len(spellings))])
		}
		for range random.IntN(8) {
			switch value := values[random.IntN(len(values))]; random.IntN(7) {
			case 0:
				add("var", value)
				want.Variables = append(want.Variables, Var+value)
			case 1:
				add("var-file", value)
				want.Variables = append(want.Variables, VarFile+value)
			case 2:
				add("target", value)
				want.Scope.Targets = append(want.Scope.Targets, value)
			case 3:
				want.Parallelism = 1 + random.IntN(50)
				add("parallelism", fmt.Sprint(want.Parallelism))
			case 4:
				want.LockTimeout = time.Duration(random.IntN(900)) * time.Second
				add("lock-timeout", want.LockTimeout.String())
			case 5:
				want.Scope.SkipRefresh = random.IntN(2) == 0
				flags = append(flags, []string{fmt.Sprint("-refresh=", !want.Scope.SkipRefresh)})
			case 6:
				want.JSON = true
				flags = append(flags, []string{"-json", "-no-color", "-input=false"})
			}
		}
		command := []string{string(want.Op)}
		got, err := Parse(append(command, slices.Concat(flags...)...), noEnv)
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Fatalf("%q: %v\n%s", flags, err, diff)
		}
		flags = slices.Insert(flags, random.IntN(len(flags)+1), []string{"-state=other"})
		if _, err := Parse(append(command, slices.Concat(flags...)...), noEnv); err == nil {
			t.Fatalf("%q is understood", flags)
		}
	}
}

func TestPlansAndDestroys(t *testing.T) {
	for line, want := range map[string]Invocation{
		"plan -destroy -out p -detailed-exitcode": {Op: naming.Plan, Scope: naming.Scope{Destroy: true}, Out: "p", DetailedExitCode: true},
		"apply -var a=1 p":                        {Op: naming.Apply, SavedPlan: "p", Variables: []string{"-var=a=1"}},
		"apply -destroy -auto-approve":            {Op: naming.Destroy},
	} {
		want.Parallelism = 10
		got, err := Parse(strings.Fields(line), noEnv)
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v\n%s", line, err, diff)
		}
	}
}

func TestRefreshesAndStateCommands(t *testing.T) {
	for line, want := range map[string]Invocation{
		"refresh -var a=1": {Op: naming.Refresh}, "apply -refresh-only": {Op: naming.Refresh}, "apply -auto-approve -refresh-only=false": {Op: naming.Apply},
		"-chdir=x state list": {UsesState: true}, "import a.b c": {UsesState: true}, "taint a.b": {UsesState: true}, "untaint a.b": {UsesState: true},
		"output state": {},
	} {
		if in, err := Parse(strings.Fields(line), noEnv); err != nil || in.Op != want.Op || in.UsesState != want.UsesState {
			t.Errorf("%s gives %+v, %v", line, in, err)
		}
	}
}
