package main

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/lock"
)

func TestAdviceOnABareLockFitsItsHolder(t *testing.T) {
	const handDown = "CAPTF_FORCE_UNLOCK=id"
	const release = "as on a laptop: captf lock release --suffix s -n infra --foreign --id id"
	b := bareState{&cluster{namespace: "infra", captf: "captf"}, "s"}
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
		_, next := b.adviseOnLock(found, b.cl.viewLock(b.name(), b.suffix, found))
		if !strings.HasPrefix(next, row.begins) || strings.Contains(next, handDown) == (row.verdict == lock.Alive) {
			t.Errorf("%+v: %s", row, next)
		}
		mayBePerson := strings.HasPrefix(row.begins, "ask ")
		if mayBePerson && (!strings.HasSuffix(next, release) || strings.Contains(next, "Job")) {
			t.Errorf("%+v: want the release, and no Job: %s", row, next)
		}
		if !mayBePerson && strings.Contains(next, "release") {
			t.Errorf("%+v: the lock of a pod must be left to the next Job: %s", row, next)
		}
	}
}

func TestOnlyAnHTTPStateMayNeedForceUnlock(t *testing.T) {
	for suffix, want := range map[string]bool{"wrap-0123456789abcdef-http": true, "wrap-0123456789abcdef-s3": false} {
		if next := (bareState{suffix: suffix}).adviseOnDeadWrap(); strings.Contains(next, "force-unlock") != want {
			t.Errorf("%s: %s", suffix, next)
		}
	}
}
