//go:build integration

package operations

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestReasonOfServerFaults has a state server respond badly, and checks which reason the run
// derives from the runtimes' messages.
func TestReasonOfServerFaults(t *testing.T) {
	locks := func(r *http.Request) bool { return r.Method == "LOCK" }
	rows := []struct {
		name   string
		harm   func(*http.Request) harness.Fate
		code   int
		reason result.Reason
		step   string
	}{
		{"reading fails", harness.When(harness.ReadsState, harness.Fails), result.ExitRetry, result.ReasonBackend, "init"},
		{"reading is cut off", harness.When(harness.ReadsState, harness.Cut), result.ExitRetry, result.ReasonBackend, "init"},
		{"reading is denied", harness.When(harness.ReadsState, harness.Denied), result.ExitFailed, result.ReasonCredentials, "init"},
		{"locking is denied", harness.When(locks, harness.Denied), result.ExitFailed, result.ReasonCredentials, "apply"},
		{"locking fails", harness.When(locks, harness.Fails), result.ExitRetry, result.ReasonBackend, "apply"},
		{"locking is cut off", harness.When(locks, harness.Cut), result.ExitRetry, result.ReasonBackend, "apply"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f, h := harness.Faulty(t, runtime)
				h.Harms(row.harm)
				o := f.Must(t, row.code, "apply", append(harness.NoRetry, "--lock-timeout", "0")...)
				if e := o.Result.Error; e.Kind != result.KindStep || e.Reason != row.reason || e.Step != row.step {
					t.Errorf("error = %+v, want %s in %s\n%s", e, row.reason, row.step, o)
				}
			})
		})
	}
}

// TestReasonOfConfiguration checks that the usual mistakes in a module are reported as such.
func TestReasonOfConfiguration(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for name, text := range map[string]string{
			"syntax":                    `resource "probe_file" {`,
			"unknown argument":          `resource "probe_file" "x" { path = "/x", colour = "red" }`,
			"argument missing":          `resource "probe_file" "x" {}`,
			"variable without a value":  `variable "nobody_sets_it" {}`,
			"reference to nothing":      `output "x" { value = probe_file.nothing.id }`,
			"another version is wanted": `terraform { required_version = ">= 99.0" }`,
			"validation that fails":     `variable "v" { default = 1, validation { condition = false, error_message = "never" } }`,
			"precondition that fails":   `output "x" { value = 1, precondition { condition = false, error_message = "never" } }`,
			"function that fails":       `output "x" { value = file("/nowhere/x") }`,
			"module that is not there":  `module "m" { source = "./nowhere" }`,
			"a cycle":                   `locals { a = local.b, b = local.a }`,
			"provider argument unknown": `provider "probe" { colour = "red" }`,
			"value of the wrong type":   `resource "probe_file" "x" { path = "/x", stubborn = "maybe" }`,
			"refused by the provider":   `resource "probe_file" "x" { path = "/x", delay = "a while" }`,
			"count that is not known":   `resource "probe_file" "x" { count = probe_file.first.id == "" ? 1 : 2, path = "/x" }`,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				f := harness.New(t, runtime, harness.NewHTTP)
				f.Write(t, "wrong.tf", strings.ReplaceAll(strings.ReplaceAll(text, ", ", "\n"), "{ ", "{\n")+"\n")
				o := f.Must(t, result.ExitFailed, "apply")
				want := []result.Reason{result.ReasonConfig}
				if name == "refused by the provider" {
					want = append(want, result.ReasonProvider) // a provider may check the configuration itself
				}
				if e := o.Result.Error; e.Kind != result.KindStep || !slices.Contains(want, e.Reason) {
					t.Errorf("error = %+v, want config\n%s", e, o)
				}
			})
		}
	})
}

// TestKilledProvider kills only the provider, while it creates a resource. The result must name
// that resource, because nobody knows whether it exists.
func TestKilledProvider(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "5m", true)
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingFirst)
		l.KillProviders(t)
		o := l.Finish(t)
		if e := o.Result.Error; o.Code != result.ExitFailed || e.Reason != result.ReasonProvider {
			t.Errorf("exit %d, error = %+v; want the provider's\n%s", o.Code, e, o)
		}
		harness.CheckText(t, o.LastLine(), []string{"a provider died", "memory"})
		harness.WantInFlight(t, o, "probe_file.first")
		harness.WantFree(t, f, o)
	})
}

// TestLostLockOnServer has somebody else take the lock just before the run releases it. The result
// must say that the state was saved, and who holds the lock now.
func TestLostLockOnServer(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		h.Harms(func(r *http.Request) harness.Fate {
			if r.Method == "UNLOCK" && f.Backend.Holder(t) != harness.OtherID {
				rob(t, f)
			}
			return harness.Passes
		})
		o := f.Must(t, result.ExitFailed, "apply")
		h.Harms(nil)
		if e, s := o.Result.Error, o.Result.State; e.Reason != result.ReasonLockLost || s == nil || s.Saved != result.SavedNormally {
			t.Errorf("error = %+v, state = %+v; want a lost lock and a saved state\n%s", e, s, o)
		}
		if o.Result.Lock.ID != harness.OtherID || f.Backend.Holder(t) != harness.OtherID {
			t.Errorf("lock = %+v, want that of the other\n%s", o.Result.Lock, o)
		}
		f.WantState(t, harness.Both...)
	})
}

// rob gives the lock to another holder.
func rob(t *testing.T, f *harness.Fixture) {
	f.Backend.Release(t, f.Backend.Holder(t))
	f.Backend.Hold(t, harness.OtherID, harness.Other)
}

// TestRobbedOnServer has somebody else take the lock during a run, so that the server rejects the
// run's state. It must be pushed once the other holder is gone, unless that one has saved a newer
// state.
func TestRobbedOnServer(t *testing.T) {
	for name, row := range map[string]struct {
		writes bool
		code   int
		saved  result.Saved
	}{
		"the other writes nothing": {false, result.ExitRetry, result.SavedPushed},
		"the other writes":         {true, result.ExitPerson, result.SavedRescueDir},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.NewStatesrv)
				rescue := t.TempDir()
				f.Must(t, 0, "apply")
				f.Variables(t, map[string]string{"content": `"two"`})
				f.Slow(t, "2s", true)
				l := f.Start(t, "apply", "--rescue-dir", rescue)
				l.Says(t, "probe_file.first: Modifying...")
				rob(t, f)
				l.Says(t, "rescuing it")
				if row.writes {
					f.SaveNewer(t)
				}
				f.Backend.Release(t, harness.OtherID)
				o := l.Finish(t)
				if o.Code != row.code {
					t.Errorf("exit %d, want %d\n%s", o.Code, row.code, o)
				}
				harness.WantSaved(t, o, row.saved)
				harness.WantFree(t, f, o)
			})
		})
	}
}

// TestKilledHelper kills the processes that only read a plan or release a lock, as the kernel does
// when memory runs out. The result must say so for them, too.
func TestKilledHelper(t *testing.T) {
	t.Parallel()
	for step, row := range map[string]struct {
		command string
		flags   []string
	}{
		"show-json":    {"show", []string{"--guard-deletes"}},
		"force-unlock": {"force-unlock", []string{"--force-unlock", harness.StaleID}},
	} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewOpaque)
			f.Stub(t, `[ "$1" = `+row.command+` ] && kill -9 $$
exec "$REAL" "$@"
`)
			o := f.Must(t, result.ExitFailed, "apply", row.flags...)
			if e := o.Result.Error; e.Kind != result.KindStep || e.Reason != result.ReasonKilled || e.Step != step {
				t.Errorf("error = %+v, want killed in %s\n%s", e, step, o)
			}
			if s := o.Result.Steps[len(o.Result.Steps)-1]; s.Name != step || s.Exit != 137 || s.Signal != "SIGKILL" || s.MaxRSSKiB == 0 {
				t.Errorf("last step = %+v, want %s, killed", s, step)
			}
		})
	}
}
