//go:build matrix

package relay

import (
	"net/http"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

type harm = func(*http.Request) harness.Fate

var fates = map[string]harness.Fate{
	"reset": harness.Cut, "silent": harness.Hangs, "applied,silent": harness.Unanswered, "applied,502": harness.Unheard,
	"500": harness.EtcdAway, "429": harness.Throttled, "401": harness.Unauthorized, "403": harness.Forbidden, "413": harness.TooLarge,
}

var requests = map[string]func(site, harness.Fate) harm{
	"lock":        func(_ site, f harness.Fate) harm { return harness.When(harness.WritesLease, f) },
	"read":        func(_ site, f harness.Fate) harm { return harness.AfterThat(harness.WritesLease, reads("secrets"), f) },
	"save":        func(s site, f harness.Fate) harm { return harness.When(s.kube.WritesSecret, f) },
	"unlock-read": func(s site, f harness.Fate) harm { return harness.AfterThat(s.kube.WritesSecret, reads("leases"), f) },
	"unlock": func(s site, f harness.Fate) harm {
		return harness.AfterThat(s.kube.WritesSecret, harness.WritesLease, f)
	},
}

// sample has the faults that run with -short. None of them has to be waited out.
var sample = []string{"save,reset,once", "save,applied,502,once", "unlock-read,500,once", "lock,403,lasting"}

func reads(resource string) func(*http.Request) bool {
	return func(r *http.Request) bool { return r.Method == http.MethodGet && harness.About(resource)(r) }
}

// once ends a fault after one request, or after as many 429s as outlast the timeout of the runner's client.
func once(lasting harm) harm {
	harmed := 0
	return func(r *http.Request) harness.Fate {
		fate := lasting(r)
		if fate != harness.Passes {
			harmed++
		}
		if harmed == 1 || harmed <= 4 && fate == harness.Throttled {
			return fate
		}
		return harness.Passes
	}
}

// ending is what an apply has left.
type ending struct {
	harness.Outcome
	resources int
	isLocked  bool
}

func (e ending) isUndisturbed() bool {
	return e.Code == 0 && e.resources == 3 && !e.isLocked && e.Result.Checkpoint == result.CheckpointOn
}

func (e ending) hasLostState() bool {
	return e.Result.State != nil && e.Result.State.Saved == result.SavedLost
}

func (e ending) isWorseThan(other ending) bool {
	if e.hasLostState() != other.hasLostState() {
		return e.hasLostState()
	}
	order := []int{result.ExitDone, result.ExitRetry, result.ExitFailed, result.ExitUsage, result.ExitPerson}
	return slices.Index(order, e.Code) > slices.Index(order, other.Code) || e.resources < other.resources || e.isLocked && !other.isLocked
}

func TestRelayNeverEndsWorseThanTheRuntimesOwnBackend(t *testing.T) {
	var rows sync.WaitGroup
	defer rows.Wait()
	turns := make(chan struct{}, 20) // far more than t.Parallel allows, because a row mostly waits
	row := func(name string, passes bool, fault func(site) harm) {
		if testing.Short() && !slices.Contains(sample, name) {
			return
		}
		rows.Go(func() {
			turns <- struct{}{}
			defer func() { <-turns }()
			t.Run(name, func(t *testing.T) {
				runtimes := tools.Runtimes(t)
				runtime := runtimes[len(name)%len(runtimes)]
				own, relayed := applyWith(t, runtime, fault, false), applyWith(t, runtime, fault, true)
				t.Logf("%s: exit %d with its own backend, %d with the relay", runtime.Name, own.Code, relayed.Code)
				if relayed.isWorseThan(own) || passes && !relayed.isUndisturbed() {
					t.Errorf("own backend: %d resources, locked %t\n%s\nrelay: %d resources, locked %t\n%s",
						own.resources, own.isLocked, own, relayed.resources, relayed.isLocked, relayed)
				}
			})
		})
	}
	for request, harms := range requests {
		for fault, fate := range fates {
			isRefusal := fate == harness.Forbidden || fate == harness.TooLarge
			row(request+","+fault+",once", !isRefusal, func(s site) harm { return once(harms(s, fate)) })
			row(request+","+fault+",lasting", false, func(s site) harm { return harms(s, fate) })
		}
	}
}

func applyWith(t *testing.T, runtime tools.Runtime, fault func(site) harm, relayed bool) ending {
	s := newSite(t, runtime)
	s.Timeout = 6 * time.Minute
	deadline := "4m"
	if !relayed {
		s.Env = append(s.Env, "KUBERNETES_SERVICE_HOST=")
		deadline = "2m" // that backend waits for an answer forever
	}
	s.faults.Harms(fault(s))
	o := s.Run(t, "apply", "--lock-timeout", "0", "--deadline", deadline, "--stop-timeout", "40s")
	s.faults.WantHarmed(t)
	return ending{o, len(harness.ParseState(t, s.kube.State(t)).Addresses()), s.kube.Holder(t) != ""}
}

func TestStopDuringAnOutageLeavesTimeForTheRescue(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"reset", "silent"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				s := newSite(t, runtime)
				s.faults.Harms(harness.When(s.kube.WritesSecret, fates[fault]))
				l := s.Start(t, "apply", "--stop-timeout", "25s")
				l.Says(t, "terraform_data.a: Creation complete")
				l.Signal(t, syscall.SIGTERM)
				harness.WantSaved(t, l.Finish(t), result.SavedRescued)
				s.faults.Harms(nil)
				harness.WantChanges(t, s.Must(t, 0, "apply", "--force-unlock", s.kube.Holder(t)), result.Changes{Add: 2})
			})
		})
	}
}
