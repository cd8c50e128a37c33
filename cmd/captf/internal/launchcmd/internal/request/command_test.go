package request

import (
	"os"
	"os/exec"
	"testing"

	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestAdviceHasNoSecret(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(t.TempDir())
	check(exec.Command("git", "init").Run())
	check(os.Mkdir("prod", 0o700))
	t.Chdir("prod")
	check(os.WriteFile("main.tf", []byte("variable \"env\" {}\nvariable \"pin\" { sensitive = true }\nvariable \"zone\" {}\n"), 0o600))
	o := NewOptions(naming.Apply)
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.AddFlags(flags)
	flags.String("token", "", "")
	check(flags.Parse([]string{"--token=hunter2", "-f.", "--auto-approve", "--var=env=live", "--var=pin=123"}))
	in, err := Env{}.inputs(o)
	check(err)
	in.shell.values = map[string]string{"TF_VAR_zone": "a"}
	in, _, err = in.withShell(nil)
	check(err)

	own := withShellVariables(o.commandLine(), in.shell.taken).Line("captf", "s")
	if want := `captf launch apply s --auto-approve -f . --var env="${TF_VAR_env?}" --var pin="${TF_VAR_pin?}" --var zone="${TF_VAR_zone?}"`; own != want {
		t.Errorf("the launch advises %s, want %s", own, want)
	}
	recorded := withShellVariables(o.recordedCommand(), in.shell.taken).Line("captf", "s")
	if want := `captf launch apply s --auto-approve -f prod --var env="${TF_VAR_env?}" --var pin="${TF_VAR_pin?}" --var zone="${TF_VAR_zone?}"`; recorded != want {
		t.Errorf("the Job records %s, want %s", recorded, want)
	}
}

func TestAdviceDoesNotTakeTheValueThatAFlagHasOverridden(t *testing.T) {
	t.Setenv("TF_VAR_env", "stage")
	t.Setenv("TF_VAR_zone", "a")
	o := &Options{op: naming.Apply, variables: []variable{{arg: "env=live"}, {arg: "zone=a"}}}
	got := o.commandLine().Line("captf", "s")
	if want := `captf launch apply s --var env="${VALUE_OF_env?}" --var zone="${TF_VAR_zone?}"`; got != want {
		t.Errorf("the launch advises %s, want %s", got, want)
	}
}

func TestAnnotationGivesOnlyTheFlagsOfItsOperation(t *testing.T) {
	for flags, want := range map[string]string{
		`{"name":"server","value":"https://127.0.0.1:1"},{"name":"image","value":"m"}`: "--image m OTHER_FLAGS",
		`{"name":"backup","value":"b"}`:                                                   "OTHER_FLAGS",
		`{"name":"var","value":"db_pw=hunter2024"}`:                                       `--var db_pw="${TF_VAR_db_pw?}"`,
		`{"name":"spot","value":"--server=x"}`:                                            "--spot=--server=x",
		`{"name":"image","value":"true","switch":true}`:                                   "--image true",
		`{"name":"auto-approve","value":"true","switch":true},{"name":"cpu","value":"1"}`: "--auto-approve --cpu 1",
	} {
		got := relaunch.Decode(`{"op":"apply","exec":["x"],"flags":[`+flags+`]}`, FlagsOf).Line("captf", "s")
		if got != "captf launch apply s "+want {
			t.Errorf("%s gives %s, want %s", flags, got, want)
		}
	}
}
