package request

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

func stackNamed(name string) naming.Object {
	return naming.Object{Kind: naming.Cluster, Namespace: "infra", Name: name, Cluster: name}
}

// storedState has one resource, and these replacements in its text.
func storedState(stack string, oldNew ...string) *corev1.Secret {
	const text = `{"version":4,"serial":2,"lineage":"l1","resources":[{"mode":"managed","type":"vm","name":"web","instances":[{"attributes":{"id":"i1"}}]}]}`
	suffix := naming.Suffix(stackNamed(stack))
	labels, _ := naming.Labels(stackNamed(stack))
	return &corev1.Secret{
		Name: naming.StateSecret(suffix, 0), Namespace: "infra", Labels: naming.BackendSelector(suffix, labels),
		Data: map[string][]byte{state.DataKey: tfstate.Compress([]byte(strings.NewReplacer(oldNew...).Replace(text)))},
	}
}

func backupOfOld(mark, at string) *corev1.Secret {
	return &corev1.Secret{
		Name: "backup", Namespace: "infra", Labels: map[string]string{naming.LabelCopySuffix: naming.Suffix(stackNamed("old"))},
		Annotations: map[string]string{copies.Forgotten: mark, copies.ForgottenAt: at}, CreationTimestamp: metav1.Unix(86400, 0)}
}

func TestOldNameOfARenamedStack(t *testing.T) {
	const twins, gone = "tc/old and tc/new both manage vm.web", "was forgotten at 2026-01-02 03:04:05Z"
	old, twin, empty := storedState("old"), storedState("new"), storedState("old", "managed", "data")
	marked := backupOfOld("true", "2026-01-02T03:04:05Z")
	for name, tt := range map[string]struct {
		one, other *corev1.Secret
		command    string
		says       string
		refused    bool
	}{
		"a destroy":             {old, twin, "destroy --auto-approve", twins, true},
		"an approved destroy":   {old, twin, "destroy --approve p3:" + strings.Repeat("0", 64), twins, false},
		"the plan of a destroy": {old, twin, "plan --destroy", twins, false},
		"another lineage":       {old, storedState("new", "l1", "l2"), "destroy", "", false},
		"another address":       {old, storedState("new", "web", "db"), "destroy", "", false},
		"another ID":            {old, storedState("new", "i1", "i2"), "destroy", "", false},
		"only a data source":    {empty, storedState("new", "managed", "data"), "destroy", "", false},
		"a damaged twin":        {old, storedState("new", "}]}]}", ""), "destroy", "", false},
		"a damaged state":       {storedState("old", "}]}]}", ""), twin, "destroy", "", false},

		"a plan after the forget":     {marked, twin, "plan", gone, false},
		"an apply after that plan":    {marked, empty, "apply", gone, false},
		"an earlier release's mark":   {backupOfOld("true", ""), twin, "apply", "was forgotten after 1970-01-02", false},
		"a forget that was undone":    {marked, old, "apply", "", false},
		"a state that cannot be read": {marked, storedState("old", "}]}]}", ""), "apply", "", false},
		"an ordinary backup":          {backupOfOld("", ""), twin, "apply", "", false},
	} {
		said, err := requestForOld(t, fake.NewClientset(tt.one, tt.other), tt.command)
		if errors.Is(err, ErrTwin) != tt.refused || (err != nil) != tt.refused {
			t.Errorf("%s: the error is %v", name, err)
		}
		said += fmt.Sprint(err)
		warns := strings.Contains(said, "both manage") || strings.Contains(said, "forgotten")
		if !strings.Contains(said, tt.says) || warns != (tt.says != "") {
			t.Errorf("%s: it says %q, want %q", name, said, tt.says)
		}
	}
}

func requestForOld(t *testing.T, client kubernetes.Interface, command string) (said string, err error) {
	words := strings.Fields(command + " --image stock")
	o := NewOptions(naming.Op(words[0]))
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.AddFlags(flags)
	if err := flags.Parse(words[1:]); err != nil {
		t.Fatal(err)
	}
	_, err = o.Request(t.Context(), Env{
		Terminal: true,
		Name:     func() string { return "captf" },
		Connect:  func() (kubernetes.Interface, string, error) { return client, "infra", nil },
		Say:      func(format string, args ...any) { said += fmt.Sprintf(format+"\n", args...) },
	}, "tc/old")
	return said, err
}
