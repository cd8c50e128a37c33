package request

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestLaunchTakesThePolicyOfTheLastApply(t *testing.T) {
	const with, without = `{"image":"stock","policy":"/old"}`, `{"image":"stock"}`
	const unfinished = `{"image":"stock","unfinished":true}`
	const root = `variable "token" { ephemeral = true }`
	folder, transient := filetest.Tree(t, map[string]string{"main.tf": root}), filetest.Tree(t, map[string]string{"main.tf": root, "terraform.tfvars": `token = "t"`})
	for name, tt := range map[string]struct {
		// chosen is the record that the launcher gives, and stored is that of the last successful apply.
		command, chosen, stored string
		policy, says            string
	}{
		"an apply":                {"apply", with, with, "/old", "as in the last apply: --policy /old"},
		"a plan":                  {"plan --target a.b", with, with, "/old", "as in the last apply: --policy /old"},
		"a destroy":               {"destroy", with, with, "", ""},
		"the plan of a destroy":   {"plan --destroy", with, with, "", ""},
		"a drift check":           {"drift", with, with, "", ""},
		"a stack without one":     {"apply", without, without, "", ""},
		"a new stack":             {"apply", "", "", "", ""},
		"the first":               {"plan --policy /new", "", "", "/new", "does not remember --policy /new yet"},
		"another":                 {"plan --policy /new", with, with, "/new", "does not remember --policy /new yet"},
		"the same":                {"plan --policy /old", with, with, "/old", ""},
		"none":                    {"apply --policy=none", with, with, "", "CAPTF_POLICY still applies; an apply drops the policy /old"},
		"none, with a target":     {"apply --target a.b --policy=none --keep-root=false", with, with, "", "is recorded, which --keep-root=false prevents"},
		"none, and none recorded": {"apply --policy=none", without, without, "", "CAPTF_POLICY still applies\n"},
		"an outdated record":      {"apply", "", with, "/old", "as in an earlier apply: --policy /old"},
		"an unfinished apply":     {"apply", unfinished, with, "/old", "--policy /old"},
		"an unfinished first":     {"apply", `{"policy":"/old","unfinished":true}`, "", "/old", "as in the unfinished apply: --policy /old"},
		"no use of the record":    {"apply --keep-root=false", with, with, "", "give --policy /old, or --policy=none"},
		"no record is to be kept": {"apply --keep-root=false --policy /old", with, with, "/old", "the stack forgets its policy"},
		"a folder to record":      {"apply -f " + folder, with, with, "/old", "--policy /old"},
		"a folder not to record":  {"apply -f " + transient, with, with, "/old", "give --policy /old with this launch"},
		"no record and no policy": {"apply --keep-root=false", without, without, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			client := fake.NewClientset()
			if tt.stored != "" {
				client = fake.NewClientset(&corev1.Secret{
					Namespace: "infra", Name: naming.AppliedSecret(naming.Suffix(stackNamed("old"))), Annotations: map[string]string{rootslot.Annotation: tt.stored}})
			}
			words := strings.Fields(tt.command + " --image stock")
			o, flags, said := NewOptions(naming.Op(words[0])), pflag.NewFlagSet("", pflag.ContinueOnError), ""
			o.AddFlags(flags)
			var last *launch.Record
			if err := cmp.Or(flags.Parse(words[1:]), json.Unmarshal([]byte(cmp.Or(tt.chosen, "null")), &last)); err != nil {
				t.Fatal(err)
			}
			r, err := o.Request(t.Context(), Env{
				Terminal: true,
				Name:     func() string { return "captf" },
				Connect:  func() (kubernetes.Interface, string, error) { return client, "infra", nil },
				Say:      func(format string, args ...any) { said += fmt.Sprintf(format+"\n", args...) },
			}, "tc/old")
			if err != nil {
				t.Fatal(err)
			}
			template, _, err := r.Object.Complete(last, nil)
			if (err != nil) != strings.HasPrefix(tt.says, "give") {
				t.Fatalf("error %v", err)
			}
			said += fmt.Sprint(err)
			if template.Policy != tt.policy || !strings.Contains(said, tt.says) || strings.Contains(said, "policy") != (tt.says != "") {
				t.Errorf("the policy is %q, want %q and the text %q:\n%s", template.Policy, tt.policy, tt.says, said)
			}
			if remembered := r.Object.RememberedPolicy(); (remembered != "") != (err == nil && tt.policy != "" && !o.isGiven("policy")) {
				t.Errorf("the remembered policy is %q", remembered)
			}
		})
	}
}
