package runner

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyTheLockOfARecordedPodThatHasEndedIsReleased(t *testing.T) {
	for phase, ended := range map[lock.PodPhase]bool{
		lock.PodNotFound: true, lock.PodSucceeded: true, lock.PodFailed: true,
		lock.PodRunning: false, lock.PodPending: false, lock.PodUnknown: false, "": false,
	} {
		for _, recorded := range []string{"as the last", "as an earlier one", "not"} {
			t.Run(fmt.Sprintf("%s, recorded %s", phase, recorded), func(t *testing.T) {
				r := newPodRun(t)
				r.lockedBy("old")
				if phase != lock.PodNotFound {
					r.pod("old", phase, oneRunner)
				}
				switch recorded {
				case "as the last":
					r.turnOf("old")
				case "as an earlier one":
					r.turnOf("gone", "old")
				default:
					r.turnOf("gone")
				}
				if ended || recorded == "not" {
					r.ends(reachedInit)
					r.wantRecord("", "")
				} else {
					r.ends(result.ExitRetry, "pod old", "delete that pod without --force")
				}
				r.wantLocked(!ended || recorded == "not")
			})
		}
	}
}

func TestAnErrorNeverMeansThatAPodIsGone(t *testing.T) {
	for _, request := range []string{"GET pods/old", "GET " + podLease, "GET " + lockLease, "PUT " + podLease} {
		t.Run(request, func(t *testing.T) {
			r := newPodRun(t)
			r.lockedBy("old")
			r.turnOf("old")
			r.Fail(request, http.StatusInternalServerError)
			r.ends(result.ExitRetry)
			r.wantLocked(true)
			r.wantRecord("old", "")
		})
	}
}

func TestRunWaitsForAPodThatHasNoLockYet(t *testing.T) {
	r := newPodRun(t)
	r.turnOf("old")
	r.pod("old", lock.PodRunning, oneRunner)
	r.ends(result.ExitRetry, "pod old", "delete that pod without --force")
	r.wantRecord("old", "")
	if all := strings.Join(r.Requests, "\n"); strings.Contains(all, "secrets") {
		t.Errorf("it has read what the other run may still write:\n%s", all)
	}
}

func TestLockThatAPodTakesJustBeforeItDiesIsFound(t *testing.T) {
	r := newPodRun(t)
	r.turnOf("old")
	r.pod("old", lock.PodRunning, oneRunner)
	r.At(2, "GET pods/old", func() { // during the wait, and after the lock was read
		r.lockedBy("old")
		r.pod("old", lock.PodFailed, oneRunner)
	})
	r.ends(reachedInit)
	r.wantLocked(false)
}

func TestLoserOfARaceWaitsForTheWinner(t *testing.T) {
	r := newPodRun(t)
	r.lockedBy("old")
	r.turnOf("old")
	r.pod("winner", lock.PodRunning, oneRunner)
	r.At(1, "PUT "+podLease, func() { r.turnOf("winner", "old") })
	r.ends(result.ExitRetry, "pod winner")
	r.wantLocked(true)
	r.wantRecord("winner", "old")
}

func TestPodStaysOnRecordUntilItsLockIsGone(t *testing.T) {
	t.Run("a dead pod", func(t *testing.T) {
		r := newPodRun(t)
		r.state("s", "", "") // so the release would follow init
		r.lockedBy("old")
		r.turnOf("old")
		r.At(1, "GET secrets", func() { r.wantRecord("me", "old") }) // which a second kill would leave
		r.ends(reachedInit)
		r.wantLocked(true)
		r.wantRecord("", "old")
	})
	t.Run("the run's own", func(t *testing.T) {
		r := newPodRun(t)
		r.At(1, "GET secrets", func() { r.lockedBy("me") })
		r.ends(reachedInit)
		r.wantRecord("", "me")
	})
}

func TestRunTakesOverFromItsOwnPodOnlyIfItIsAlone(t *testing.T) {
	for name, tt := range map[string]struct {
		pid  int
		spec string
		code int
	}{
		"alone":                   {1, oneRunner, reachedInit},
		"after an init container": {1, `{"containers": [{}], "initContainers": [{}]}`, reachedInit},
		"under a shell":           {7, oneRunner, result.ExitRetry},
		"two containers":          {1, `{"containers": [{}, {}]}`, result.ExitRetry},
		"a native sidecar":        {1, `{"containers": [{}], "initContainers": [{"restartPolicy": "Always"}]}`, result.ExitRetry},
		"kubectl debug":           {1, `{"containers": [{}], "ephemeralContainers": [{}]}`, result.ExitRetry},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPodRun(t)
			r.process.PID = tt.pid
			r.pod("me", lock.PodRunning, tt.spec)
			r.lockedBy("me")
			r.turnOf("me")
			r.ends(tt.code)
			r.wantLocked(tt.code != reachedInit)
		})
	}
	t.Run("not on record", func(t *testing.T) {
		r := newPodRun(t)
		r.lockedBy("me")
		r.ends(reachedInit)
		r.wantLocked(true)
	})
}

func TestForceUnlockTakesOverFromALivingPod(t *testing.T) {
	for _, tt := range []struct {
		holder, given string
		code          int
	}{
		{"old", "lock-id", reachedInit},
		{"", "run-id", reachedInit},
		{"old", "run-id", result.ExitRetry}, // it has taken the lock since that ID was named, so it was not dead
		{"old", "other-id", result.ExitRetry},
		{"laptop", "lock-id", result.ExitRetry},
	} {
		t.Run(tt.holder+" "+tt.given, func(t *testing.T) {
			r := newPodRun(t)
			r.pod("old", lock.PodRunning, oneRunner)
			r.turnOf("old")
			if tt.holder != "" {
				r.lockedBy(tt.holder)
			}
			r.options.ForceUnlock = tt.given
			r.ends(tt.code)
			r.wantLocked(tt.code != reachedInit)
		})
	}
}

func TestUnlockStaleRefusesWhereALockWouldNotLeadToThePod(t *testing.T) {
	for cause, change := range map[string]func(*podRun){
		"no pod with the token":  func(r *podRun) { r.process.Account = r.dir },
		"names no pod":           func(r *podRun) { r.token(`{"namespace": "ns"}`) },
		"but the state is in ns": func(r *podRun) { r.token(`{"namespace": "other", "pod": {"name": "me", "uid": "uid"}}`) },
		"another UID":            func(r *podRun) { r.token(`{"namespace": "ns", "pod": {"name": "me", "uid": "other"}}`) },
		`host name "node0"`:      func(r *podRun) { r.process.Host = "node0" },
		"has no pod me":          func(r *podRun) { delete(r.Objects, "pods/me") },
		"right to get pods":      func(r *podRun) { r.Fail("GET pods/me", http.StatusForbidden) },
		"not in Secrets":         func(r *podRun) { r.options.BackendConfig = []string{"address=" + r.URL} },
		"no access of its own":   func(r *podRun) { r.write("src/main.tf", kubernetesBlock("token = var.token")) },
	} {
		t.Run(cause, func(t *testing.T) {
			r := newPodRun(t)
			change(r)
			r.ends(result.ExitUsage, cause, "--unlock-stale=false")
		})
	}
	t.Run("an error that may pass", func(t *testing.T) {
		r := newPodRun(t)
		r.Fail("GET pods/me", http.StatusServiceUnavailable)
		r.ends(result.ExitRetry, "get pod me")
	})
}

func TestStopTimeoutFitsTheGracePeriod(t *testing.T) {
	for _, tt := range []struct {
		grace   int
		fromPod bool
		want    time.Duration
	}{{30, true, 20 * time.Second}, {600, true, 570 * time.Second}, {30, false, DefaultStopTimeout}} {
		r := newPodRun(t)
		r.pod("me", lock.PodRunning, fmt.Sprintf(`{"terminationGracePeriodSeconds": %d}`, tt.grace))
		r.options.StopTimeoutFromPod = tt.fromPod
		if got := r.ends(reachedInit).steps.Stop.Budget(); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}

func TestRunWithoutTheFlagAsksForNoOtherPodAndReleasesNothing(t *testing.T) {
	r := newPodRun(t)
	r.options.UnlockStale = false
	r.lockedBy("old")
	r.turnOf("old")
	hint := r.ends(reachedInit).steps.Hints.DeadHolder
	r.wantLocked(true)
	for _, request := range r.Requests {
		if request != "GET secrets" && request != "GET pods/me" && !strings.HasSuffix(request, "tfstate-default-s") {
			t.Errorf("it has asked for more than its own pod, the state and its lock: %s", request)
		}
	}
	if !strings.Contains(hint, "--force-unlock") || !strings.Contains(hint, "--unlock-stale") {
		t.Errorf("the advice for a held lock is: %s", hint)
	}
}
