package kubernetes

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/naming"
)

func TestRescuedStateNeverReplacesAnother(t *testing.T) {
	c := newCluster(t)
	states := []tfstate.File{stateOf(2, "l", "first"), stateOf(2, "l", "second")}
	c.LoseAnswer = "POST secrets"
	var places []string
	for _, file := range states {
		where, err := c.Rescue(t.Context(), file)
		must(t, err)
		places = append(places, where)
	}
	if sets, err := c.Copies().List(t.Context(), prod); len(sets) != 2 {
		t.Errorf("the rescue sets are %+v, %v", sets, err)
	}
	for i, where := range places {
		got, remove, err := c.LoadRescued(t.Context(), where)
		if err != nil || !bytes.Equal(got, states[i].Bytes) {
			t.Fatalf("%s has %s, %v", where, got, err)
		}
		remove()
		if _, _, err := c.LoadRescued(t.Context(), where); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("after its removal: %v", err)
		}
	}
}

func TestLargeRescuedStateIsWhole(t *testing.T) {
	c := newCluster(t)
	large := tfstate.File{Bytes: make([]byte, maxPart+1)}
	_, _ = rand.Read(large.Bytes)
	where, err := c.Rescue(t.Context(), large)
	must(t, err)
	if got, _, err := c.LoadRescued(t.Context(), where); !bytes.Equal(got, large.Bytes) || len(c.Objects) != 2 {
		t.Errorf("%d bytes in %d Secrets: %v", len(got), len(c.Objects), err)
	}
}

func TestRefusedRescueIsAnError(t *testing.T) {
	wantNoGuess(t, func(cluster) {}, func(c cluster) error {
		where, err := c.Rescue(t.Context(), stateOf(2, "l"))
		if err == nil {
			_, _, err = c.LoadRescued(t.Context(), where)
		}
		if errors.Is(err, fs.ErrNotExist) {
			t.Errorf("a refusal has passed for a missing state: %v", err)
		}
		return err
	})
}

func TestCopyBeforeARunIsOnlyTheStateThatWasCopied(t *testing.T) {
	for name, row := range map[string]struct {
		change func(cluster)
		says   string
	}{
		"untouched":       {change: func(cluster) {}},
		"a part is gone":  {func(c cluster) { delete(c.Objects, "secrets/"+naming.PreRunSecret(c.suffix, 1)) }, "does not exist"},
		"dropped":         {func(c cluster) { must(t, c.DropCopy(t.Context())) }, "does not exist"},
		"taken once more": {func(c cluster) { c.storeSplit(stateOf(2, "l")); must(t, errorOf(c.TakeCopy(t.Context()))) }, "overwritten"},
	} {
		c := newCluster(t)
		withSplitState(c)
		want := slices.Concat(c.stored(0), c.stored(1))
		taken, err := c.TakeCopy(t.Context())
		must(t, err)
		row.change(c)
		got, err := c.LoadCopy(t.Context(), taken)
		if bytes.Equal(got, want) != (row.says == "") || !strings.Contains(fmt.Sprint(err), row.says) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}
}

func TestTornStateIsNotCopied(t *testing.T) {
	c := newCluster(t)
	c.store(zipped(stateOf(1, "l", "id"))[:20], zipped(stateOf(2, "l"))[20:])
	if taken, err := c.TakeCopy(t.Context()); err == nil {
		t.Errorf("took %+v", taken)
	}
	wantNoGuess(t, withSplitState, func(c cluster) error {
		if _, err := c.TakeCopy(t.Context()); err != nil {
			return err
		}
		return c.DropCopy(t.Context())
	})
}

func TestBackupReadsTheWholeStateAndItsOwners(t *testing.T) {
	c := newCluster(t)
	c.store(nil)
	if found, err := c.ReadState(t.Context(), prod); err != nil || len(found.Source.Chunks) > 0 {
		t.Errorf("a Secret that init has not filled: %+v, %v", found, err)
	}
	withSplitState(c)
	c.own()
	if found, err := c.ReadState(t.Context(), prod); err != nil || len(found.Source.Chunks) != 2 || len(found.Owners) != 1 {
		t.Errorf("%+v, %v", found, err)
	}
}

func TestMarkOnABackupOutlastsAConflict(t *testing.T) {
	c := newCluster(t)
	key := c.backUp(stateOf(1, "l"))
	c.At(1, "PUT "+key, func() { c.Put("secrets", c.Objects[key]) })
	must(t, c.Copies().MarkEmpty(t.Context(), copies.Set{Name: c.Objects[key].Name}))
	if got := c.Objects[key]; got.Annotations[naming.AnnotationEmpty] != "true" || got.Data == nil {
		t.Errorf("the backup is %+v", got)
	}
}

func TestRescueDoesNotGuessWhatASecretOfItsNameHas(t *testing.T) {
	c := newCluster(t)
	must(t, errorOf(c.Rescue(t.Context(), stateOf(2, "l", "first"))))
	c.Fail("GET secrets/"+naming.RescueSecret(c.suffix, 2, 0), http.StatusForbidden)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if where, err := c.Rescue(ctx, stateOf(2, "l", "second")); err == nil {
		t.Errorf("the second state is said to be in %s", where)
	}
}

func TestCopiesDoNotPassForTheState(t *testing.T) {
	c := newCluster(t)
	withState(c)
	must(t, errors.Join(errorOf(c.TakeCopy(t.Context())), errorOf(c.Rescue(t.Context(), stateOf(2, "l"))), c.createJournal()))
	for key, secret := range c.Objects {
		if secret.Labels[naming.LabelOwnerName] != "prod" || metav1.HasLabel(secret.ObjectMeta, naming.LabelState) != (key == c.chunkKey(0)) {
			t.Errorf("%s has the labels %v", key, secret.Labels)
		}
	}
}
