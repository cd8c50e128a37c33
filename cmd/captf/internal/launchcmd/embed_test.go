package launchcmd

import (
	"io"
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/captf/captf-runner/runner/naming"
)

// A program that embeds the command may leave Name out, and decides which kinds it takes.
func TestEmbedded(t *testing.T) {
	for object, takes := range map[string]bool{"ws/a": true, "tc/a": false, "a": false} {
		var out strings.Builder
		c := New(Env{
			Out: &out, Err: io.Discard,
			Connect: func() (kubernetes.Interface, string, error) { return fake.NewSimpleClientset(), "ns", nil },
			Kind:    func(kind string) (naming.Kind, bool) { return "Workspace.example.com", kind == "ws" },
		})
		c.SilenceErrors, c.SilenceUsage = true, true
		c.SetArgs([]string{"apply", object, "--image", "module", "--dry-run"})
		if err := c.ExecuteContext(t.Context()); (err == nil) != takes || strings.Contains(out.String(), "kind: Job") != takes {
			t.Errorf("%s: error %v, output %q", object, err, &out)
		}
	}
}
