package operations

import (
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// changed is the backend with other flags.
type changed struct {
	*harness.Kubernetes
	args []string
}

func (c changed) Flags() []string { return c.args }

// withSetting replaces the --backend-config of a key, or removes it if the value is empty.
func withSetting(k *harness.Kubernetes, key, value string) changed {
	flags := k.Flags()
	i := slices.IndexFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, key+"=") })
	if value == "" {
		return changed{k, slices.Delete(flags, i-1, i+1)}
	}
	flags[i] = key + "=" + value
	return changed{k, flags}
}

func wantNamespace(t *testing.T, calls *harness.Recorder, k *harness.Kubernetes) {
	t.Helper()
	want := "-backend-config=namespace=" + k.Object.Namespace
	if args := harness.Find(t, calls.Calls(t), "init").Args; !slices.Contains(args, want) {
		t.Errorf("arguments of init %q, want %s among them", args, want)
	}
	if got := harness.ParseState(t, k.State(t)).Addresses(); len(got) != 2 {
		t.Errorf("the state in namespace %s has %v, want both files", k.Object.Namespace, got)
	}
}
