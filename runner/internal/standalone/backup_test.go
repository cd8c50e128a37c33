package standalone

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestStateIsBackedUpAroundARunThatMayWriteIt(t *testing.T) {
	for op, want := range map[naming.Op][]uint64{naming.Apply: {1, 2}, naming.Destroy: {1, 2}, naming.Drift: {2}, naming.Plan: nil} {
		s := newStack(t)
		s.putState(plain(1, "l", resource))
		j, opened := s.enter(op)
		s.putState(plain(2, "l", resource))
		j.BackUp(t.Context(), opened, true)
		if got := s.backups(); !slices.Equal(got, want) {
			t.Errorf("after %s, the backups are %v, want %v", op, got, want)
		}
	}
}

func TestHalfDoneWorkOfAnotherRunIsNotBackedUp(t *testing.T) {
	s := newStack(t)
	s.putState(plain(1, "l", resource))
	s.lockAs("other")
	j, _ := s.enter(naming.Apply)
	s.lockAs("")
	for _, serial := range []int{2, 3} {
		s.putState(plain(serial, "l", resource))
		must(t, j.Admit(t.Context()))
	}
	if got := s.backups(); !slices.Equal(got, []uint64{2}) {
		t.Errorf("the backups are %v, want only that from when the lock was free", got)
	}
}

func TestFailedRunBacksUpUnlessItIsKnownToHaveTakenNoLock(t *testing.T) {
	for name, row := range map[string]struct {
		held    bool
		during  func(stack)
		touched bool
	}{
		"it has waited in vain": {held: true, during: func(stack) {}},
		"it has had the lock":   {held: true, during: func(s stack) { s.lockAs("") }, touched: true},
		"the lock is unread":    {during: func(s stack) { s.Fail("GET leases/"+naming.LockLease(s.suffix), http.StatusForbidden) }, touched: true},
	} {
		s := newStack(t)
		if row.held {
			s.lockAs("other")
		}
		j, op := s.enter(naming.Apply)
		s.putState(plain(2, "l", resource))
		row.during(s)
		j.BackUp(t.Context(), op, false)
		j.Record(&result.Result{})
		if (len(s.backups()) > 0) != row.touched || s.runs()[0].Untouched == row.touched {
			t.Errorf("%s: the backups are %v, and the run is %+v", name, s.backups(), s.runs()[0])
		}
	}
}

func TestOldBackupsGoOnlyAfterANewOne(t *testing.T) {
	s := newStack(t)
	for serial := range copies.Keep + 1 {
		s.putState(plain(serial+1, "l", resource))
		s.enter(naming.Apply)
	}
	j, op := s.enter(naming.Apply)
	s.putState(plain(9, "l", resource))
	for _, refused := range []string{"GET " + s.stateKey(), "POST secrets"} {
		s.Fail(refused, http.StatusForbidden)
		s.log.Reset()
		j.BackUp(t.Context(), op, true)
		if len(s.backups()) != copies.Keep+1 || !strings.Contains(s.log.String(), "could not be backed up") {
			t.Errorf("without %s, the backups are %v:\n%s", refused, s.backups(), s.log)
		}
	}
	s.Fail("", 0)
	j.BackUp(t.Context(), op, true)
	if got := s.backups(); !slices.Equal(got, []uint64{3, 4, 5, 6, 9}) {
		t.Errorf("the backups are %v", got)
	}
}

func TestMissingBackupBeforeARunIsAWarning(t *testing.T) {
	s := newStack(t)
	s.enter(naming.Apply)
	if strings.Contains(s.log.String(), "could not be backed up") {
		t.Errorf("without a state:\n%s", s.log)
	}
	s.putState(plain(1, "l", resource))
	s.Fail("POST secrets", http.StatusForbidden)
	s.enter(naming.Apply)
	if !strings.Contains(s.log.String(), "could not be backed up") {
		t.Errorf("without the right to create a Secret:\n%s", s.log)
	}
}

// The mark lets a later run start from nothing.
func TestEncryptedBackupIsMarkedOnlyIfItIsSeenToBeEmpty(t *testing.T) {
	for name, row := range map[string]struct {
		op               naming.Op
		pulled           string
		failed, targeted bool
		want             bool
	}{
		"a whole destroy":    {op: naming.Destroy, pulled: plain(2, "l", ""), want: true},
		"an apply":           {op: naming.Apply, pulled: plain(2, "l", "")},
		"a failed destroy":   {op: naming.Destroy, pulled: plain(2, "l", ""), failed: true},
		"a targeted destroy": {op: naming.Destroy, pulled: plain(2, "l", ""), targeted: true},
		"a resource is left": {op: naming.Destroy, pulled: plain(2, "l", resource)},
		"a later state":      {op: naming.Destroy, pulled: plain(3, "l", "")},
		"another lineage":    {op: naming.Destroy, pulled: plain(2, "other", "")},
		"it cannot be read":  {op: naming.Destroy, pulled: "{"},
	} {
		s := newStack(t)
		j, op := s.enter(row.op)
		if row.targeted {
			j.run.Scope.Targets = []string{"a.b"}
		}
		s.lockAs("")
		s.putState(encrypted(2))
		filetest.Put(t, filepath.Join(s.dir, "pulled"), row.pulled)
		j.BackUp(t.Context(), op, !row.failed)
		if sets, err := s.location.Cluster.Copies().List(t.Context(), s.location.Stack.Object); len(sets) != 1 || sets[0].Empty != row.want {
			t.Errorf("%s: %+v, %v", name, sets, err)
		}
	}
}
