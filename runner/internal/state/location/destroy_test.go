package location

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestDestroyThatFindsNothingWarnsUnlessItIsARetry(t *testing.T) {
	failed := func(op naming.Op, begun *result.Changes) history.Run {
		return history.Run{UID: "earlier", Op: op, Outcome: "Failed", Changes: begun}
	}
	for name, row := range map[string]struct {
		earlier         history.Run
		stale           string
		foundSome, want bool
	}{
		"the first":                      {want: true},
		"it has found an object":         {foundSome: true},
		"after a killed run":             {stale: "dead"},
		"after an unfinished destroy":    {earlier: failed(naming.Destroy, &result.Changes{})},
		"after a destroy that never ran": {earlier: failed(naming.Destroy, nil), want: true},
		"after an unfinished apply":      {earlier: failed(naming.Apply, &result.Changes{}), want: true},
	} {
		r := newRun(t)
		r.stale = row.stale
		must(t, r.prepare())
		past := history.History{Runs: []history.Run{row.earlier, {UID: "this", Op: naming.Destroy, Outcome: history.Running}}}
		meta, data, err := past.Encode(naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "prod", Cluster: "prod"})
		must(t, err)
		meta.Name = history.SecretName("s")
		r.Put("secrets", fakeapi.Object{ObjectMeta: meta, Data: data})
		r.op.FoundNone = !row.foundSome
		r.WarnOfEmptyDestroy(t.Context(), r.op)
		if log := r.log.String(); strings.Contains(log, "check the login") != row.want || strings.Contains(log, "backup") {
			t.Errorf("%s: want a warning: %t, and no backup:\n%s", name, row.want, log)
		}
	}
}
