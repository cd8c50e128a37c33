package request

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/runner/naming"
)

func TestParallelismOfTheShellLiftsNoLimit(t *testing.T) {
	client := fake.NewClientset(
		&corev1.Namespace{Name: "infra"},
		&corev1.Secret{Namespace: "infra", Name: "plain"},
		&corev1.Secret{Namespace: "infra", Name: "limited", Data: map[string][]byte{"CAPTF_PARALLELISM": []byte("2")}},
	)
	for _, row := range []struct {
		shell int
		flags string
		want  int
		warns bool
	}{
		{3, "", 3, false},
		{30, "", 0, false},
		{1, "--parallelism 4", 4, false},
		{3, "--env-from-secret plain", 3, false},
		{1, "--env-from-secret limited", 1, false},
		{3, "--env-from-secret limited", 0, true},
		{3, "--env-from-secret limited --parallelism 4", 4, false},
	} {
		t.Setenv("TF_CLI_ARGS_apply", fmt.Sprint("-parallelism=", row.shell))
		o, flags, said := NewOptions(naming.Apply), pflag.NewFlagSet("", pflag.ContinueOnError), ""
		o.AddFlags(flags)
		if err := flags.Parse(strings.Fields("--image stock --auto-approve " + row.flags)); err != nil {
			t.Fatal(err)
		}
		r, err := o.Request(t.Context(), Env{
			Name:    func() string { return "captf" },
			Connect: func() (kubernetes.Interface, string, error) { return client, "infra", nil },
			Say:     func(format string, args ...any) { said += fmt.Sprintf(format, args...) },
		}, "prod")
		if err != nil {
			t.Fatal(err)
		}
		template, _, err := r.Object.Complete(nil, nil)
		if err != nil || template.Parallelism != row.want || strings.Contains(said, "CAPTF_PARALLELISM") != row.warns {
			t.Errorf("%+v: the Job gets %d, after %q: %v", row, template.Parallelism, said, err)
		}
	}
}
