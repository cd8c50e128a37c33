package request

import (
	"os"
	"os/exec"
	"testing"

	"github.com/spf13/pflag"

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

	own := o.commandLine(in.mayShow).Line("captf", "s")
	if want := `captf launch apply s --auto-approve -f . --var env=live --var pin="${TF_VAR_pin?}"`; own != want {
		t.Errorf("the launch advises %s, want %s", own, want)
	}
	recorded := in.withShellVariables(o.recordedCommand()).Line("captf", "s")
	if want := `captf launch apply s -f prod --var env="${TF_VAR_env?}" --var pin="${TF_VAR_pin?}" --var zone="${TF_VAR_zone?}"`; recorded != want {
		t.Errorf("the Job records %s, want %s", recorded, want)
	}
	for _, value := range []string{`{password="a"}`, "https://hooks.example/t0/b1", "me:pw@db", "Xk3vQ9zL", "0123456789abcdef0123456789abcdef"} {
		if in.mayShow("env", value) {
			t.Errorf("%s is shown", value)
		}
	}
	check(os.WriteFile("call.tf", []byte(`module "m" { source = "./m" }`), 0o600))
	if in.mayShow("env", "live") {
		t.Error("a value is shown that the module may declare sensitive")
	}
}

func TestAdviceDoesNotTakeTheValueThatAFlagHasOverridden(t *testing.T) {
	t.Setenv("TF_VAR_env", "stage")
	t.Setenv("TF_VAR_zone", "a")
	o := &Options{op: naming.Apply, variables: []variable{{arg: "env=live"}, {arg: "zone=a"}}}
	got := o.commandLine(inputs{}.mayShow).Line("captf", "s")
	if want := `captf launch apply s --var env="${VALUE_OF_env?}" --var zone="${TF_VAR_zone?}"`; got != want {
		t.Errorf("the launch advises %s, want %s", got, want)
	}
}
