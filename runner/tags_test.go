package runner

import (
	"testing"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestTagsCountOnlyForTheMachineOfTheState(t *testing.T) {
	ours := naming.Object{Kind: naming.Machine, Namespace: "ns", Name: "node"}
	isOwnIn := func(dialect result.Dialect) func(naming.Object) bool {
		r := newPlainRun(t)
		r.options.BackendConfig = []string{"secret_suffix=" + naming.Suffix(ours), "host=" + r.URL}
		r.options.Dialect, r.options.DryRun = dialect, true
		return r.ends(result.ExitDone).request.Choices.IsOwnObject
	}
	if isOwnIn(result.Native) != nil {
		t.Error("tags count outside CAPTF's dialect")
	}
	isOwn := isOwnIn(result.CAPTF)
	for _, tagged := range []naming.Object{
		ours, {Kind: naming.Machine, Namespace: "ns", Name: "other"}, {Kind: naming.Machine, Namespace: "other", Name: "node"}, {Kind: naming.Cluster, Namespace: "ns", Name: "node"},
	} {
		if got := isOwn(tagged); got != (tagged == ours) {
			t.Errorf("%s: got %t", tagged, got)
		}
	}
}
