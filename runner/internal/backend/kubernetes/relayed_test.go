package kubernetes

import (
	"cmp"
	"errors"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// relayed returns a run that has the lock, and has read the state "old".
func relayed(t *testing.T) (cluster, *Relayed) {
	c := newCluster(t)
	c.store([]byte("old"))
	r := c.Relayed(true)
	must(t, r.Acquire(t.Context(), lock.Info{ID: "own"}, ""))
	must(t, errorOf(r.Load(t.Context())))
	return c, r
}

func TestOvertakenSaveIsRefused(t *testing.T) {
	for _, holder := range []string{"", "other"} {
		c, r := relayed(t)
		c.lockAs(holder)
		c.store([]byte("theirs"))
		if err := r.Save(t.Context(), []byte("ours")); !errors.Is(err, backend.ErrOvertaken) {
			t.Errorf("with the holder %q: %v", holder, err)
		}
		c.lockAs("own")
		must(t, errorOf(r.Load(t.Context())))
		if err := r.Save(t.Context(), []byte("ours")); !errors.Is(err, backend.ErrOvertaken) {
			t.Errorf("a later save, with the lock: %v", err)
		}
		c.wantStored("theirs")
	}
}

func TestSaveGoesOnUnlessAnotherRunHasWritten(t *testing.T) {
	for name, change := range map[string]func(cluster){
		"only the version is new":    func(c cluster) { c.lockAs(""); c.store([]byte("old")) },
		"the run still has its lock": func(c cluster) { c.store([]byte("edited")) },
		"the Secret is gone":         func(c cluster) { delete(c.Objects, c.chunkKey(0)) },
	} {
		c, r := relayed(t)
		change(c)
		if err := r.Save(t.Context(), []byte("ours")); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		c.wantStored("ours")
	}
}

func TestSaveDoesNotGuessWhoHasWritten(t *testing.T) {
	var r *Relayed
	wantNoGuess(t, func(c cluster) {
		r = c.Relayed(true)
		must(t, r.Acquire(t.Context(), lock.Info{ID: "own"}, ""))
		c.store([]byte("edited"))
	}, func(c cluster) error {
		err := r.Save(t.Context(), []byte("ours"))
		if errors.Is(err, backend.ErrOvertaken) || (err != nil && failure.ReasonOf(err) != result.ReasonRBAC) {
			t.Errorf("a refused request gives %v", err)
		}
		return err
	})
}

func TestWriteWithoutAnAnswerIsRemembered(t *testing.T) {
	for _, next := range []string{"first", "second"} {
		c, r := relayed(t)
		c.LoseAnswer = "PUT " + c.chunkKey(0)
		if r.Save(t.Context(), []byte("first")) == nil {
			t.Fatal("the save has had an answer")
		}
		c.lockAs("")
		if err := errors.Join(r.CheckUnchanged(t.Context()), r.Save(t.Context(), []byte(next))); err != nil {
			t.Errorf("its own write has passed for another run's: %v", err)
		}
		c.wantStored(next)
	}
}

func TestWriteIsForgottenAfterTheNextSuccess(t *testing.T) {
	c, r := relayed(t)
	c.LoseAnswer = "PUT " + c.chunkKey(0)
	_ = r.Save(t.Context(), []byte("first"))
	must(t, r.Save(t.Context(), []byte("second")))
	c.lockAs("")
	must(t, r.CheckUnchanged(t.Context()))
	c.store([]byte("first")) // a restore
	if err := r.Save(t.Context(), []byte("third")); !errors.Is(err, backend.ErrOvertaken) {
		t.Errorf("the save has ended with %v", err)
	}
}

func TestCheckUnchanged(t *testing.T) {
	for name, row := range map[string]struct {
		holder, state string
		want          error
	}{
		"untouched":           {"own", "old", nil},
		"unlocked":            {"", "old", nil},
		"written":             {"", "theirs", backend.ErrOvertaken},
		"about to be written": {"other", "old", lock.ErrHeld},
	} {
		c, r := relayed(t)
		c.lockAs(row.holder)
		c.store([]byte(row.state))
		if err := r.CheckUnchanged(t.Context()); !errors.Is(err, row.want) {
			t.Errorf("%s: %v, want %v", name, err, row.want)
		}
	}
	wantNoGuess(t, func(cluster) {}, func(c cluster) error { return c.Relayed(true).CheckUnchanged(t.Context()) })
}

func TestStateWithTheNameOfAChunkIsLeftAlone(t *testing.T) {
	c, r := relayed(t)
	other := metav1.ObjectMeta{Name: naming.StateSecret(c.suffix, 1), Labels: naming.StateSelector(c.suffix + "-part-1")}
	c.Put("secrets", fakeapi.Object{ObjectMeta: other, Data: map[string][]byte{state.DataKey: []byte("theirs")}})
	if got, err := r.Load(t.Context()); string(got) != "old" {
		t.Errorf("loaded %q, %v", got, err)
	}
	must(t, r.Save(t.Context(), []byte("small")))
	if err := r.Save(t.Context(), make([]byte, state.ChunkSize+1)); failure.ReasonOf(err) != result.ReasonConfig || string(c.stored(1)) != "theirs" {
		t.Errorf("a state that needs its name: %v", err)
	}
	c.wantStored("small")
}

func TestOnlyARuntimeThatJoinsChunksGetsAny(t *testing.T) {
	for splits, loaded := range map[bool]string{true: "ab", false: "a"} {
		c := newCluster(t)
		must(t, c.Relayed(splits).Save(t.Context(), make([]byte, state.ChunkSize+1)))
		if c.Has(c.chunkKey(1)) != splits {
			t.Errorf("splits is %t, but not what the save did", splits)
		}
		c.store([]byte("a"), []byte("b"))
		if got, err := c.Relayed(splits).Load(t.Context()); string(got) != loaded {
			t.Errorf("splits is %t: loaded %q, %v", splits, got, err)
		}
	}
}

func TestStateThatShrinksLeavesNoChunk(t *testing.T) {
	wantNoGuess(t, withSplitState, func(c cluster) error {
		r := c.Relayed(true)
		if err := cmp.Or(errorOf(r.Load(t.Context())), r.Save(t.Context(), []byte("small"))); err != nil {
			return err
		}
		if c.Has(c.chunkKey(1)) {
			t.Error("the second chunk is left")
		}
		return nil
	})
}

func TestSaveKeepsTheRestOfItsSecret(t *testing.T) {
	c, r := relayed(t)
	first := c.Objects[c.chunkKey(0)]
	first.Finalizers, first.Data["note"] = []string{"example.com/keep"}, []byte("text")
	c.Put("secrets", first)
	must(t, r.Save(t.Context(), []byte("ours")))
	if got := c.Objects[c.chunkKey(0)]; len(got.Finalizers) != 1 || string(got.Data["note"]) != "text" {
		t.Errorf("the Secret is %+v", got)
	}
}
