package inventory

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/runner/naming"
)

func TestNearest(t *testing.T) {
	all := []string{"tm/worker-10", "tm/worker-1", "tc/prod", "tm/other", "tmp/worker-1", "tm/worker-2"}
	for name, want := range map[string][]string{
		"tm/worker-11": {"tm/worker-10", "tm/worker-1", "tmp/worker-1"},
		"tc/prd":       {"tc/prod"},
		"tc/zzzzzzzzz": {},
	} {
		if diff := cmp.Diff(want, Nearest(name, all)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestPlainNamesHaveAKindOnlyWhereItIsNeeded(t *testing.T) {
	want := map[naming.Object]string{
		{Kind: naming.Cluster, Namespace: "a", Name: "prod"}:   "prod",
		{Kind: "Workspace.x.io", Namespace: "b", Name: "prod"}: "prod",
		{Kind: naming.Cluster, Namespace: "a", Name: "twin"}:   "tc/twin",
		{Kind: "Workspace.x.io", Namespace: "a", Name: "twin"}: "Workspace.x.io/twin",
		{Kind: naming.Machine, Namespace: "a", Name: "node"}:   "tm/node",
	}
	plainName := PlainNames(slices.Collect(maps.Keys(want)))
	for o, name := range want {
		if got := plainName(o); got != name {
			t.Errorf("%s is called %q, want %q", o, got, name)
		}
	}
}
