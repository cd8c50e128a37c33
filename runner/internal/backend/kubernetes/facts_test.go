package kubernetes

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func runOf(op naming.Op) preflight.Run {
	return preflight.Run{By: preflight.PlainJob, Stack: prod, Op: op}
}

// own gives the state to a controller.
func (c cluster) own() {
	first := c.Objects[c.chunkKey(0)]
	first.OwnerReferences = []metav1.OwnerReference{{Kind: "Workspace", Name: "prod"}}
	c.Put("secrets", first)
}

func (c cluster) putRoot() {
	c.putSecret(metav1.ObjectMeta{Name: naming.AppliedSecret(c.suffix), Annotations: map[string]string{rootslot.Annotation: `{"byHand":true}`}})
}

func (c cluster) putRunLease(op naming.Op) {
	meta := metav1.ObjectMeta{Name: naming.RunLease(c.suffix), Annotations: map[string]string{lease.AnnotationOp: string(op)}}
	c.Put("leases", fakeapi.Object{ObjectMeta: meta, Spec: []byte(`{"holderIdentity": "job"}`)})
}

func (c cluster) putHistory(runs ...history.Run) {
	meta, data, err := history.History{Runs: runs}.Encode(prod)
	must(c.t, err)
	c.Put("secrets", fakeapi.Object{ObjectMeta: meta, Data: data})
}

func withTwin(c cluster) {
	withState(c)
	withState(c.of(naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "renamed", Cluster: "renamed"}))
}

func TestFactsShowWhyARunMustNotStart(t *testing.T) {
	lose := func(c cluster) { c.backUp(stateOf(2, "l", "id")); delete(c.Objects, c.chunkKey(0)) }
	for name, row := range map[string]struct {
		prepare func(cluster)
		op      naming.Op
		says    string
	}{
		"a new stack":             {func(cluster) {}, naming.Apply, ""},
		"a stack with its backup": {func(c cluster) { c.backUp(stateOf(1, "l", "id")) }, naming.Destroy, ""},
		"lost":                    {lose, naming.Apply, "has lost its state"},
		"lost, for a restore":     {lose, naming.Restore, ""},
		"lost, and read since":    {func(c cluster) { lose(c); withUnlabelledState(c, stateOf(1, "l")) }, naming.Apply, "has lost its state"},
		"replaced":                {func(c cluster) { lose(c); c.store(zipped(stateOf(1, "new", "id"))) }, naming.Apply, "has lost its state"},
		"a twin":                  {withTwin, naming.Destroy, "both manage"},
		"a controller's":          {func(c cluster) { withState(c); c.own() }, naming.Apply, "belongs to Workspace"},
		"a launcher's":            {cluster.putRoot, naming.Apply, "a launcher has recorded"},
		"being applied":           {func(c cluster) { c.putRunLease(naming.Apply) }, naming.Apply, "is being applied"},
		"being planned":           {func(c cluster) { c.putRunLease(naming.Plan) }, naming.Apply, ""},
		"requiring an approval":   {func(c cluster) { c.putSecret(metav1.ObjectMeta{Name: approval.RequirementSecret(c.suffix)}) }, naming.Apply, "requires an approval"},
		"applied by a Job before": {func(c cluster) {
			c.putRoot()
			c.putHistory(history.Run{UID: "a", Op: naming.Apply, Outcome: "Succeeded", Plain: &history.Plain{}})
		}, naming.Apply, ""},
		"forgotten": {func(c cluster) {
			key := c.backUp(stateOf(2, "l", "id"))
			delete(c.Objects, c.chunkKey(0))
			maps.Copy(c.Objects[key].Annotations, map[string]string{copies.Forgotten: "true", copies.ForgottenAt: "2026-01-01T00:00:00Z"})
		}, naming.Apply, "was forgotten"},
	} {
		c := newCluster(t)
		row.prepare(c)
		facts, err := c.Facts(t.Context(), runOf(row.op))
		must(t, err)
		refusal, findings := preflight.Check(runOf(row.op), facts)
		if refusal != nil {
			findings = append(findings, *refusal)
		}
		if (len(findings) == 0) != (row.says == "") || !strings.Contains(fmt.Sprint(findings), row.says) {
			t.Errorf("%s: %v, want %q", name, findings, row.says)
		}
	}
}

func TestFactThatCannotBeReadIsNotGuessed(t *testing.T) {
	for _, prepare := range []func(cluster){func(cluster) {}, withTwin} {
		wantNoGuess(t, prepare, func(c cluster) error { return errorOf(c.Facts(t.Context(), runOf(naming.Destroy))) })
	}
	wantNoGuess(t, cluster.putRoot, func(c cluster) error { return c.DropRoot(t.Context(), naming.AppliedSecret(c.suffix)) })
}

func TestOnlyAnEmptyStateThatNobodyOwnsIsClaimed(t *testing.T) {
	empty := func(c cluster) { withUnlabelledState(c, stateOf(1, "l")) }
	filled := func(c cluster) { withUnlabelledState(c, stateOf(2, "l", "id")) }
	for name, row := range map[string]struct {
		prepare func(cluster)
		want    bool
	}{
		"empty":            {empty, true},
		"with resources":   {filled, false},
		"filled meanwhile": {func(c cluster) { empty(c); c.At(1, "PUT "+c.chunkKey(0), func() { filled(c) }) }, false},
		"hidden":           {func(c cluster) { empty(c); delete(c.Objects[c.chunkKey(0)].Labels, naming.LabelState) }, false},
	} {
		c := newCluster(t)
		row.prepare(c)
		must(t, c.Claim(t.Context(), prod))
		if got := c.Objects[c.chunkKey(0)].Labels[naming.LabelOwnerName] == "prod"; got != row.want {
			t.Errorf("%s: claimed %t", name, got)
		}
	}
}

func TestNoStateIsStartedBesideANamesake(t *testing.T) {
	stack := &backend.Stack{Object: prod}
	for _, label := range []map[string]string{naming.StateSelector("prod"), naming.BackendSelector("other", map[string]string{naming.LabelOwnerName: "prod"})} {
		beside := func(own func(cluster)) func(cluster) {
			return func(c cluster) { own(c); c.putSecret(metav1.ObjectMeta{Name: "other", Labels: label}) }
		}
		for name, row := range map[string]struct {
			prepare func(cluster)
			refused bool
		}{
			"no state":         {beside(func(cluster) {}), true},
			"an empty one":     {beside(func(c cluster) { c.store(zipped(stateOf(1, "l"))) }), true},
			"one of its own":   {beside(withState), false},
			"a pointer":        {beside(withPointer), false},
			"only its own one": {func(c cluster) { c.store(zipped(stateOf(1, "l"))) }, false},
		} {
			c := newCluster(t)
			row.prepare(c)
			if _, err := c.CheckName(t.Context(), stack); (failure.ReasonOf(err) == result.ReasonUsage) != row.refused {
				t.Errorf("%s, beside %v: %v", name, label, err)
			}
		}
		wantNoGuess(t, beside(withState), func(c cluster) error { return errorOf(c.CheckName(t.Context(), stack)) })
	}
}
