package kubernetes

import (
	"bytes"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

func isDead(*lock.Info) bool  { return true }
func isAlive(*lock.Info) bool { return false }

func withTornState(c cluster) { c.store(zipped(stateOf(1, "l", "id"))[:20]) }

func withPointer(c cluster) {
	must(c.t, c.Point(c.t.Context(), FirstSecret{}, "s3", Tie{Location: "here"}))
}

// withUnlabelledState stores a state that lacks the labels of its stack.
func withUnlabelledState(c cluster, file tfstate.File) {
	meta := metav1.ObjectMeta{Name: naming.StateSecret(c.suffix, 0), Labels: naming.BackendSelector(c.suffix, nil)}
	c.Put("secrets", fakeapi.Object{ObjectMeta: meta, Data: map[string][]byte{state.DataKey: zipped(file)}})
}

func TestInspectJudgesTheState(t *testing.T) {
	for name, row := range map[string]struct {
		prepare   func(cluster)
		want      result.Reason
		unwritten bool
	}{
		"none":        {prepare: func(cluster) {}, unwritten: true},
		"intact":      {prepare: withState},
		"split":       {prepare: withSplitState},
		"torn":        {prepare: withTornState, want: result.ReasonStateDamaged},
		"elsewhere":   {prepare: withPointer, want: result.ReasonUsage},
		"mislabelled": {prepare: func(c cluster) { withUnlabelledState(c, stateOf(1, "l", "id")) }, want: result.ReasonConfig},
	} {
		c := newCluster(t)
		row.prepare(c)
		found, err := c.Inspect(t.Context(), isAlive)
		if err != nil || failure.ReasonOf(found.Verdict) != row.want || found.Unwritten != row.unwritten || found.Secret == "" {
			t.Errorf("%s: %+v, %v", name, found, err)
		}
	}
}

func TestStateThatCannotBeReadIsNotCalledUnwritten(t *testing.T) {
	for status, fails := range map[int]bool{http.StatusForbidden: false, http.StatusInternalServerError: true} { // the runtime reports a missing right
		c := newCluster(t)
		withState(c)
		c.Before = func(string) int { return status }
		if found, err := c.Inspect(t.Context(), isDead); found.Unwritten || (err != nil) != fails {
			t.Errorf("after %d, the inspection has %+v, %v", status, found, err)
		}
		if _, err := c.IsSeenInUse(t.Context()); (err != nil) != fails {
			t.Errorf("after %d, the look for resources has ended with %v", status, err)
		}
	}
}

func TestStateThatMayBeBeingWrittenIsNotJudged(t *testing.T) {
	for _, prepare := range []func(cluster){withTornState, withSplitState} {
		c := newCluster(t)
		prepare(c)
		c.lockAs("other")
		if found, err := c.Inspect(t.Context(), isAlive); err != nil || found.Writer == nil || found.Verdict != nil {
			t.Errorf("with a living holder: %+v, %v", found, err)
		}
		if found, err := c.Inspect(t.Context(), isDead); err != nil || found.Writer != nil || found.Chunks == 0 {
			t.Errorf("with a dead holder: %+v, %v", found, err)
		}
		c.Fail("GET leases/"+c.lease, http.StatusInternalServerError)
		if found, err := c.Inspect(t.Context(), isDead); err == nil {
			t.Errorf("with an unknown holder: %+v", found)
		}
	}
}

func TestWriteThatEndsDuringAnInspectionIsNoDamage(t *testing.T) {
	c := newCluster(t)
	withTornState(c)
	c.At(1, "GET leases/"+c.lease, func() { withState(c) })
	if found, err := c.Inspect(t.Context(), isAlive); err != nil || found.Verdict != nil {
		t.Errorf("%+v, %v", found, err)
	}
}

func TestChunksAreReservedOnlyBehindAStateAtRest(t *testing.T) {
	for name, row := range map[string]struct {
		prepare  func(cluster)
		want     error
		reserved bool
	}{
		"at rest":  {prepare: withState, reserved: true},
		"locked":   {prepare: func(c cluster) { withState(c); c.lockAs("other") }, want: lock.ErrHeld},
		"no state": {prepare: func(cluster) {}},
	} {
		c := newCluster(t)
		row.prepare(c)
		must(t, errorOf(c.Inspect(t.Context(), isDead)))
		if err := c.Reserve(t.Context(), 2); !errors.Is(err, row.want) || (len(c.stored(1)) > 0) != row.reserved {
			t.Errorf("%s: reserved %q: %v", name, c.stored(1), err)
		}
	}
	inspected := func(c cluster) { withState(c); must(t, errorOf(c.Inspect(t.Context(), isDead))) }
	wantNoGuess(t, inspected, func(c cluster) error { return c.Reserve(t.Context(), 3) })
}

func TestStateOfAnOldVersionCannotBeBackedUp(t *testing.T) {
	for text, want := range map[string]bool{string(stateOf(1, "l", "id").Bytes): true, `{"version": 3}`: false} {
		c := newCluster(t)
		c.store(tfstate.Compress([]byte(text)))
		must(t, errorOf(c.Inspect(t.Context(), isDead)))
		if got, err := c.CanBackUp(t.Context()); got != want || err != nil {
			t.Errorf("%s: %t, %v", text, got, err)
		}
		c.Fail("GET "+c.chunkKey(0), http.StatusForbidden)
		if _, err := c.CanBackUp(t.Context()); err == nil {
			t.Error("a state that cannot be read is judged")
		}
	}
}

func TestOnlyAnInspectionShowsThatNothingIsManaged(t *testing.T) {
	c := newCluster(t)
	before := c.Managed()
	must(t, errorOf(c.Inspect(t.Context(), isDead)))
	if after := c.Managed(); before.Complete || !after.Complete {
		t.Errorf("before %+v, after %+v", before, after)
	}
}

func TestFenceKeepsOutTheWritesOfADeadRun(t *testing.T) {
	c := newCluster(t)
	withSplitState(c)
	late, err := c.state.Get(t.Context(), naming.StateSecret(c.suffix, 1))
	must(t, err)
	c.At(1, "PUT "+c.chunkKey(1), func() { c.Put("secrets", c.Objects[c.chunkKey(1)]) })
	must(t, c.Fence(t.Context(), "dead"))
	if _, err := c.secrets.Update(t.Context(), late, metav1.UpdateOptions{}); !apierrors.IsConflict(err) {
		t.Errorf("the late write has ended with %v", err)
	}
	for part := range 2 { // a real server gives no new version to an update that changes nothing
		if got := c.Objects[c.chunkKey(part)].Annotations[naming.AnnotationFenced]; got != "dead" {
			t.Errorf("chunk %d is fenced by %q", part, got)
		}
	}
	wantNoGuess(t, withSplitState, func(c cluster) error { return c.Fence(t.Context(), "dead") })
}

func TestOnlyTheNamedLockIsReleasedOrTakenOver(t *testing.T) {
	c := newCluster(t)
	c.lockAs("other")
	if unlock, err := c.Release(t.Context(), "dead", nil); err != nil || unlock.Outcome != lock.HeldByOther {
		t.Errorf("release: %+v, %v", unlock, err)
	}
	if err := c.Acquire(t.Context(), lock.Info{ID: "own"}, "dead"); failure.ReasonOf(err) != result.ReasonLocked {
		t.Errorf("acquire: %v", err)
	}
	if holder, err := c.Holder(t.Context()); err != nil || holder.ID != "other" {
		t.Errorf("the holder is %+v, %v", holder, err)
	}
	must(t, c.Acquire(t.Context(), lock.Info{ID: "own"}, "other"))
	wantNoGuess(t, func(cluster) {}, func(c cluster) error { return errorOf(c.Holder(t.Context())) })
}

func TestOnlyTheServersAnswerShowsThatAPodIsGone(t *testing.T) {
	c := newCluster(t)
	c.Put("pods", fakeapi.Object{Name: "living", Status: []byte(`{"phase": "Running"}`)})
	for name, want := range map[string]lock.PodPhase{"living": lock.PodRunning, "gone": lock.PodNotFound} {
		if got, err := c.Phase(t.Context(), name); got != want || err != nil {
			t.Errorf("pod %s: %q, %v", name, got, err)
		}
	}
	wantNoGuess(t, func(cluster) {}, func(c cluster) error { return errorOf(c.Phase(t.Context(), "gone")) })
}

func TestSnapshotIsNeverAWrongState(t *testing.T) {
	good := stateOf(1, "l", "id")
	for name, row := range map[string]struct {
		prepare func(cluster)
		want    []byte
		reason  result.Reason
	}{
		"split and locked": {prepare: func(c cluster) { withSplitState(c); c.lockAs("other") }, want: good.Bytes},
		"none":             {prepare: func(cluster) {}},
		"left by a reader": {prepare: func(c cluster) { withUnlabelledState(c, stateOf(1, "l")) }},
		"torn":             {prepare: withTornState, reason: result.ReasonStateDamaged},
		"lost":             {prepare: func(c cluster) { c.backUp(good); delete(c.Objects, c.chunkKey(0)) }, reason: result.ReasonStateDamaged},
		"replaced":         {prepare: func(c cluster) { c.backUp(good); c.store(zipped(stateOf(1, "new"))) }, reason: result.ReasonStateDamaged},
	} {
		c := newCluster(t)
		row.prepare(c)
		c.Requests = nil
		if got, err := c.Snapshot(t.Context()); !bytes.Equal(got, row.want) || failure.ReasonOf(err) != row.reason || (err == nil) != (row.reason == "") {
			t.Errorf("%s: %s, %v", name, got, err)
		}
		if slices.ContainsFunc(c.Requests, func(request string) bool { return !strings.HasPrefix(request, "GET") }) {
			t.Errorf("%s: it has written: %q", name, c.Requests)
		}
	}
}

func TestSnapshotOfATornStateNamesTheRestore(t *testing.T) {
	c := newCluster(t)
	withTornState(c)
	if _, err := c.Snapshot(t.Context()); err == nil || !strings.Contains(err.Error(), "with the operation restore") {
		t.Error(err)
	}
}

func TestSnapshotOfAStateWithoutAStack(t *testing.T) {
	c := newCluster(t)
	want := stateOf(1, "l")
	withUnlabelledState(c, want)
	var err error
	c.Backend, err = Open(&backend.Settings{Values: map[string]string{"host": c.URL, "namespace": "ns", "secret_suffix": c.suffix}}, "")
	must(t, err)
	if got, err := c.Snapshot(t.Context()); !bytes.Equal(got, want.Bytes) {
		t.Errorf("%s, %v", got, err)
	}
}

func TestSnapshotThatCannotBeCheckedIsAnError(t *testing.T) {
	c := newCluster(t)
	withState(c)
	for _, request := range []string{"GET secrets/" + history.SecretName(c.suffix), "GET secrets"} {
		c.Fail(request, http.StatusInternalServerError)
		if got, err := c.Snapshot(t.Context()); err == nil {
			t.Errorf("without %s: %s", request, got)
		}
	}
}

func TestRuntimeReleasesTheLockIfItCan(t *testing.T) {
	c := newCluster(t)
	c.lockAs("dead")
	unlock, err := c.Release(t.Context(), "dead", func() (lock.Unlock, error) { return lock.Unlock{Outcome: lock.HeldByOther}, nil })
	if unlock.Outcome != lock.HeldByOther || len(c.Requests) > 0 {
		t.Errorf("%+v, %v, after %q", unlock, err, c.Requests)
	}
}
