//go:build matrix

package damage

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// fills matches the request that writes the data of a chunk.
func (s *site) fills(part int) func(*http.Request) bool {
	return func(r *http.Request) bool {
		return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, "/secrets/"+s.name(part))
	}
}

// startUntil starts a run, and returns once it hangs in the nth request that matches.
func (s *site) startUntil(t *testing.T, n int32, matches func(*http.Request) bool, op string, flags ...string) *harness.Live {
	t.Helper()
	var seen atomic.Int32
	s.faults.Harms(harness.When(func(r *http.Request) bool { return matches(r) && seen.Add(1) == n }, harness.Hangs))
	l := s.Start(t, op, flags...)
	l.Await(t, "the request is sent", func() bool { return seen.Load() >= n })
	return l
}

func TestKillBetweenChunks(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, runtime string
		size          int
		pod           bool
	}{
		{"the runtime, with a new chunk still empty", terraform, small, false},
		{"the runtime, with an old chunk behind a new one", terraform110, large / 2, false},
		{"the pod, with a new chunk still empty", terraform, small, true},
	}
	for _, tt := range tests {
		if tt.runtime == terraform110 && testing.Short() {
			continue
		}
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := applied(t, tt.runtime, tt.size)
			s.Write(t, "ballast", ballast(large/2))
			l := s.startUntil(t, 1, s.fills(1), "apply")
			l.Await(t, "the journal names a copy", func() bool { return s.kube.Journal(t).Mender(s.kube.Holder(t)) != nil })
			torn, id := s.digests(t, listed), s.kube.Holder(t)
			if tt.pod {
				l.KillPod(t)
			} else {
				l.Child(t, "apply").Kill(t)
				wantPerson(t, l.Finish(t), result.ReasonStateDamaged, s.name(0), "restore")
			}
			s.Must(t, result.ExitRetry, "apply", "--lock-timeout", "0") // the holder could be alive
			s.wantUnchanged(t, torn)

			// The launcher lets the next Job mend it, even if that is killed while it does.
			c := newController(s)
			s.kube.Hold(t, id, "runner@"+c.deadPod(t))
			c.wantAllowed(t)
			s.startUntil(t, 1, func(r *http.Request) bool { return r.Method == http.MethodPost && harness.About("secrets")(r) }, "apply", "--force-unlock", id).KillPod(t)
			o := s.Must(t, 0, "plan", "--force-unlock", s.kube.Holder(t), "--plan-key-file", s.PlanKey(t))
			if r := o.Result.Recovery; r == nil || !r.Mended {
				t.Errorf("want that it has mended the state\n%s", o)
			}
			s.wantOriginal(t)
			s.wantKept(t, torn)
		})
	}
}

// A refused chunk tears the state, and the runtime releases its lock. A push would erase the
// chunks, so the new state has to go into a rescue set, which the next run pushes.
func TestRefusedChunk(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, small)
	text := ballast(large / 2)
	s.Write(t, "ballast", text)
	s.faults.Harms(harness.When(s.fills(1), harness.Denied))
	o := s.Run(t, "apply")
	wantPerson(t, o, result.ReasonStateWrite, s.name(1)+" has no data")
	if n := len(s.digests(t, listed)); n != 2 || o.Steps() != "init apply" {
		t.Fatalf("%d Secrets after the steps %s, want both as the apply left them", n, o.Steps())
	}
	s.faults.Harms(nil)
	s.doctor(t, 1, "only with Terraform 1.6 or later")
	harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
	if !bytes.Contains(s.pull(t), []byte(text)) {
		t.Error("the state lacks what the apply created")
	}
}

func TestKilledFirstInitHeals(t *testing.T) {
	t.Parallel()
	s := newSite(t, terraform)
	s.startUntil(t, 1, s.fills(0), "apply").KillPod(t)
	harness.WantChanges(t, s.Must(t, 0, "apply", "--force-unlock", s.kube.Holder(t)), result.Changes{Add: 1})
}

func TestLiveWriterIsWaitedFor(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, large)
	last := s.store.Secret(t, 2).Data["tfstate"]
	s.kube.Hold(t, deadID, "somebody@laptop")
	s.remove(t, 2)
	s.store.PutChunk(t, s.name(2), nil)
	if d := newController(s).nextApply(t); d.Action != launch.Wait {
		t.Errorf("the launcher decides %+v, want that it waits", d)
	}
	s.doctor(t, 1, "may be writing")
	l := s.Start(t, "apply")
	l.Says(t, "waiting for the lock")
	s.remove(t, 2)
	s.store.PutChunk(t, s.name(2), last)
	s.kube.Release(t, deadID)
	harness.WantChanges(t, l.Finish(t), result.Changes{})
}

// The state is intact during init, and the holder that the apply waits for leaves it damaged.
func TestDamageDuringTheWait(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, small)
	s.kube.Hold(t, deadID, "somebody@laptop")
	l := s.Start(t, "apply")
	l.Says(t, "waiting for the lock")
	emptyPart(t, s)
	damaged := s.digests(t, listed)
	s.kube.Release(t, deadID)
	wantPerson(t, l.Finish(t), result.ReasonStateDamaged, s.name(1))
	s.wantUnchanged(t, damaged)
}

// A restore is killed before each of its own writes: here it creates one chunk, updates one and
// deletes one.
func TestKilledRestore(t *testing.T) {
	t.Parallel()
	for n, write := range tools.Thin([]string{"lock", "copy 0", "copy 2", "create 1", "update 0", "delete 2", "release"}) {
		t.Run(write, func(t *testing.T) {
			t.Parallel()
			s := applied(t, terraform, small)
			s.original = stateWith(t, ballast(large/2))
			surplusAfterGap(t, s)
			damaged := s.digests(t, listed)
			s.startUntil(t, int32(n+1), func(r *http.Request) bool { return r.Method != http.MethodGet }, "restore", s.restoring(t)...).KillPod(t)
			if id := s.kube.Holder(t); (id != "") != (n > 0) {
				t.Errorf("the holder is %q, want the lock to be the first write", id)
			}
			s.Must(t, 0, "restore", s.restoring(t)...)
			s.wantOriginal(t)
			s.wantKept(t, damaged)
		})
	}
}

func TestRestoreWithoutRoomForCopies(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, small)
	emptyPart(t, s)
	damaged := s.digests(t, listed)
	s.faults.Harms(harness.When(func(r *http.Request) bool { return r.Method == http.MethodPost && harness.About("secrets")(r) }, harness.Denied))
	for _, locked := range []bool{false, true} {
		if locked {
			s.kube.Hold(t, deadID, "runner@gone")
		}
		o := s.Must(t, result.ExitFailed, "restore", s.restoring(t)...)
		s.wantUnchanged(t, damaged)
		if id := s.kube.Holder(t); (id != "") != locked || o.Result.Lock.ID != id {
			t.Errorf("locked before: %v; now the holder is %q, and the result names %q", locked, id, o.Result.Lock.ID)
		}
	}
}

// The relay creates a new chunk before it overwrites the first, so there is nothing to mend.
func TestKillBetweenChunksOfTheRelay(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, small)
	s.Env = append(s.Env, harness.Relayed...)
	s.Write(t, "ballast", ballast(large/2))
	hasGrown := false
	l := s.startUntil(t, 1, func(r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		hasGrown = hasGrown || r.Method == http.MethodPost && bytes.Contains(body, []byte(s.name(1)))
		return hasGrown && s.fills(0)(r)
	}, "apply")
	l.Await(t, "the journal names a copy", func() bool { return s.kube.Journal(t).Mender(s.kube.Holder(t)) != nil })
	l.KillPod(t)
	if o := s.Must(t, 0, "apply", "--force-unlock", s.kube.Holder(t)); o.Result.Recovery != nil && o.Result.Recovery.Mended {
		t.Errorf("the kill has torn the state\n%s", o)
	}
	s.pull(t)
}
