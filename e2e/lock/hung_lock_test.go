//go:build integration

package lock

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// silentStore is a server that accepts a request for the lock or the state, and never answers it.
type silentStore struct {
	name  string
	store func(t *testing.T, runtime tools.Runtime) (*harness.Fixture, *harness.Faults)
	harm  func(*http.Request) harness.Fate
	step  string // the step that ends with the error
	maybe bool   // whether the lock may be held afterwards
}

func silentStores() []silentStore {
	return []silentStore{
		{"the lock is not given", harness.Faulty, harness.When(harness.TakesLock, harness.Hangs), "apply", true},
		{"the lock is given, and nobody hears of it", harness.Faulty, harness.When(harness.TakesLock, harness.Unanswered), "apply", true},
		{"nor can it be looked at", harness.Faulty, harness.When(harness.Either(harness.TakesLock, harness.LooksAtLock), harness.Hangs), "apply", true},
		{"the state is not given", harness.Faulty, harness.When(harness.ReadsState, harness.Hangs), "init", false},
		{"the state is not given under the lock", harness.Faulty, harness.AfterThat(harness.TakesLock, harness.ReadsState, harness.Hangs), "apply", true},
		{"a Lease is not written", faultyApplied, harness.When(harness.WritesLease, harness.Hangs), "apply", true},
		{"a Lease is neither read nor written", faultyApplied, harness.When(harness.About("leases"), harness.Hangs), "apply", true},
		{"a Secret is not read", faultyApplied, harness.When(harness.About("secrets"), harness.Hangs), "init", false},
	}
}

// faultyApplied returns a faultyCluster that already has a state.
func faultyApplied(t *testing.T, runtime tools.Runtime) (*harness.Fixture, *harness.Faults) {
	t.Helper()
	f, _, h := harness.FaultyCluster(t, runtime)
	f.Must(t, 0, "apply")
	return f, h
}

// mostSilent limits the runs of tests in which nothing happens for a minute and a half.
const mostSilent = 5 * time.Minute

// TestSilentStore has runs that nobody stops, and whose requests are never answered. They must end
// by themselves, and the result must say whether the lock may be held. All of them run at the same
// time.
func TestSilentStore(t *testing.T) {
	t.Parallel()
	var ends []func()
	for _, runtime := range tools.EitherRuntime(t) {
		for _, row := range silentStores() {
			f, h := row.store(t, runtime)
			f.Timeout = mostSilent
			h.Harms(row.harm)
			l := f.Start(t, "apply", "--lock-timeout", "1")
			ends = append(ends, func() {
				t.Run(row.name+"/"+runtime.Name, func(t *testing.T) { row.want(t, l.Finish(t)) })
			})
		}
	}
	for _, end := range ends {
		end()
	}
}

func (s silentStore) want(t *testing.T, o harness.Outcome) {
	t.Helper()
	e := o.Result.Error
	if e == nil || e.Kind != result.KindStep || e.Reason != result.ReasonBackend || e.Step != s.step || !strings.Contains(e.Tail, "the backend does not answer a request") {
		t.Errorf("error = %+v, want that nothing answered in %s", e, s.step)
	}
	if o.Code != result.ExitRetry || o.Result.Lock.MaybeHeld != s.maybe {
		t.Errorf("exit %d, lock = %+v, want %d and maybeHeld %v\n%s", o.Code, o.Result.Lock, result.ExitRetry, s.maybe, o)
	}
}

// silence is longer than a run waits for an answer with a --lock-timeout of 1 s.
const silence = time.Second + harness.PollingStep + 45*time.Second + 5*time.Second

// TestSlowStore has servers that answer late, and then a provider that is silent for longer than a
// run waits for an answer. Such a run must not be stopped, whether its lock can be looked at or
// not.
func TestSlowStore(t *testing.T) {
	t.Parallel()
	type slow struct {
		name, gate string
		*harness.Live
	}
	var runs []slow
	for _, runtime := range tools.EitherRuntime(t) {
		for name, wrap := range map[string]func(http.Handler) http.Handler{
			"a statesrv": late, "another": func(h http.Handler) http.Handler { return late(harness.WithoutLook(h)) },
		} {
			f := harness.New(t, runtime, func(t *testing.T, f *harness.Fixture) harness.Backend {
				return harness.Asked{Served: harness.Serve(t, f, wrap)}
			})
			f.Timeout, f.Env = mostSilent, append(f.Env, "PROBE_GATES="+f.Dir)
			gate := filepath.Join(f.Dir, "plan-first")
			harness.Overwrite(t, gate, "")
			runs = append(runs, slow{name + "/" + runtime.Name, gate, f.Start(t, "apply", "--lock-timeout", "1")})
		}
	}
	for _, r := range runs {
		r.Says(t, "Acquiring state lock")
		r.Await(t, "the provider plans", func() bool { return harness.Exists(r.gate + ".reached") })
		time.AfterFunc(silence, func() { _ = os.Remove(r.gate) })
	}
	for _, r := range runs {
		t.Run(r.name, func(t *testing.T) {
			if o := r.Finish(t); o.Code != 0 {
				t.Fatalf("exit %d\n%s", o.Code, o)
			}
			r.F.WantState(t, harness.Both...)
		})
	}
}

// late delays each request for the lock or the state by 10 s.
func late(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if harness.TakesLock(r) || harness.ReadsState(r) {
			time.Sleep(10 * time.Second)
		}
		next.ServeHTTP(w, r)
	})
}

// Debug has the patience of a run, and ends with its error. The rows are not parallel tests, of which only a few run at
// once.
func TestDebugOnASlowOrSilentStore(t *testing.T) {
	t.Parallel()
	var rows sync.WaitGroup
	defer rows.Wait()
	row := func(name string, code int, text string, prepare func(*testing.T) *harness.Fixture) {
		const reminder = "still waiting for"
		rows.Go(func() {
			t.Run(name, func(t *testing.T) {
				f := prepare(t)
				f.Timeout = mostSilent
				if o := f.Debug(t, code, "--lock-timeout", "1"); !strings.Contains(o.Stdout+o.Stderr, text) || !strings.Contains(o.Stderr, reminder) {
					t.Errorf("want %q and %q:\n%s", reminder, text, o)
				}
			})
		})
	}
	for _, runtime := range tools.EitherRuntime(t) {
		row("slow/"+runtime.Name, 0, "2 to add", func(t *testing.T) *harness.Fixture {
			return harness.New(t, runtime, func(t *testing.T, f *harness.Fixture) harness.Backend {
				return harness.Asked{Served: harness.Serve(t, f, func(h http.Handler) http.Handler { return late(late(h)) })}
			})
		})
		for _, silent := range silentStores() {
			if silent.step == "init" {
				row(silent.name+"/"+runtime.Name, result.ExitRetry, "the backend does not answer a request", func(t *testing.T) *harness.Fixture {
					f, faults := silent.store(t, runtime)
					faults.Harms(silent.harm)
					return f
				})
			}
		}
	}
}
