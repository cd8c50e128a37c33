package main

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/lock"
)

func TestBareLockIsHandedDownAndNeverReleased(t *testing.T) {
	const handDown = "CAPTF_FORCE_UNLOCK=id"
	for _, row := range []struct {
		verdict lock.Verdict
		pod     lock.PodPhase
		begins  string
	}{
		{lock.Alive, lock.PodRunning, "wait"},
		{lock.Stale, lock.PodFailed, "create the Job again"},
		{lock.Stale, lock.PodNotFound, "create the Job again"},
		{lock.Foreign, lock.PodFailed, "unless another machine"},
		{lock.Foreign, lock.PodNotFound, "ask me@host; only when you are certain"},
		{lock.Foreign, "", "ask me@host; only when you are certain"},
	} {
		found := lock.Finding{Verdict: row.verdict, Pod: row.pod, Lock: lock.Lock{Holder: "id", Info: lock.Info{ID: "id", Who: "me@host"}}}
		_, next := adviseOnBareLock(found, (&cluster{}).viewLock("--suffix s", "s", found))
		if !strings.HasPrefix(next, row.begins) || strings.Contains(next, "release") || strings.Contains(next, handDown) == (row.verdict == lock.Alive) {
			t.Errorf("%+v: %s", row, next)
		}
	}
}
