package request

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/runner/naming"
)

func TestLaunchRefusesAnActionInItsShell(t *testing.T) {
	t.Setenv("TF_CLI_ARGS_apply", "-no-color -invoke=action.a.b")
	o := NewOptions(naming.Apply)
	o.AddFlags(pflag.NewFlagSet("apply", pflag.ContinueOnError))
	connect := func() (kubernetes.Interface, string, error) { return nil, "", errors.New("no cluster") }
	if _, err := o.Request(t.Context(), Env{Connect: connect}, "prod"); err == nil || !strings.Contains(err.Error(), "TF_CLI_ARGS_apply has -invoke") {
		t.Errorf("want a refusal, got %v", err)
	}
}

func TestLaunchRefusesExcludeInItsShell(t *testing.T) {
	t.Setenv("TF_CLI_ARGS_destroy", "-exclude=a.b")
	const refused, goesOn = "TF_CLI_ARGS_destroy has -exclude", "no cluster"
	connect := func() (kubernetes.Interface, string, error) { return nil, "", errors.New(goesOn) }
	for _, row := range []struct {
		args     string
		terminal bool
		want     string
	}{
		{"--auto-approve", false, refused},
		{"--auto-approve", true, refused},
		{"", true, goesOn},
		{"--target a.c", false, goesOn},
		{"--approve p3:" + strings.Repeat("a", 64), false, goesOn},
	} {
		o, flags := NewOptions(naming.Destroy), pflag.NewFlagSet("destroy", pflag.ContinueOnError)
		o.AddFlags(flags)
		if err := flags.Parse(strings.Fields(row.args)); err != nil {
			t.Fatal(err)
		}
		_, err := o.Request(t.Context(), Env{Connect: connect, Terminal: row.terminal}, "prod")
		if err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%+v: %v", row, err)
		}
	}
}
