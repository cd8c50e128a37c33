package runner

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// The tests of this file have a step of a workflow engine, whose pod has the name "me" like a killed one before it.

// The years in which things happen. 0 stands for a time that is missing.
const beforePod, podBegins, withinPod = 2020, 2021, 2022

func year(n int) time.Time {
	if n == 0 {
		return time.Time{}
	}
	return time.Date(n, 1, 1, 0, 0, 0, 0, time.UTC)
}

// beStep makes the run one of several processes in a pod with these times.
func (r *podRun) beStep(created, started int) {
	r.process.PID = 7
	status, _ := json.Marshal(map[string]metav1.Time{"startTime": metav1.NewTime(year(started))})
	meta := metav1.ObjectMeta{Name: "me", UID: "uid", CreationTimestamp: metav1.NewTime(year(created))}
	r.Put("pods", fakeapi.Object{ObjectMeta: meta, Spec: []byte(`{"containers": [{}, {}]}`), Status: status})
}

func (r *podRun) lockedIn(n int, info lock.Info) {
	info.ID, info.Created = "lock-id", year(n)
	text, _ := json.Marshal(info)
	r.lease(lockLease, info.ID, map[string]string{lock.InfoAnnotation: string(text)})
}

func (r *podRun) turnIn(n int, pod string, earlier ...string) {
	r.turnOf(pod, earlier...)
	lease := r.Objects[podLease]
	lease.Spec, _ = json.Marshal(coordinationv1.LeaseSpec{HolderIdentity: new("run-id"), AcquireTime: new(metav1.NewMicroTime(year(n)))})
	r.Put("leases", lease)
}

func TestLockOfThisPodsNameIsReleasedOnlyIfItIsOlderThanThePod(t *testing.T) {
	for name, c := range map[string]struct {
		created, started, locked int
		recorded                 string
		isReleased               bool
	}{
		"a namesake":                 {podBegins, podBegins, beforePod, "me", true},
		"another container":          {podBegins, podBegins, withinPod, "me", false},
		"as the pod begins":          {podBegins, podBegins, podBegins, "me", false},
		"a node's clock is late":     {withinPod, beforePod, podBegins, "me", false},
		"a node's clock is set back": {beforePod, withinPod, podBegins, "me", false},
		"no start time":              {podBegins, 0, beforePod, "me", false},
		"no time in the lock":        {podBegins, podBegins, 0, "me", false},
		"not on record":              {podBegins, podBegins, beforePod, "other", false},
	} {
		leave := func(r *podRun) {
			r.beStep(c.created, c.started)
			r.lockedIn(c.locked, lock.Info{Who: "root@me"})
			r.turnIn(beforePod-1, "gone", c.recorded)
		}
		t.Run(name+"/run", func(t *testing.T) {
			r := newPodRun(t)
			leave(r)
			if c.isReleased || c.recorded != "me" {
				r.ends(reachedInit)
			} else {
				r.ends(result.ExitRetry, "pod me")
			}
			r.wantLocked(!c.isReleased)
		})
		t.Run(name+"/wrap", func(t *testing.T) {
			r := newScriptRun(t)
			leave(r.podRun)
			if calls := r.command("plan", 0, 0); has(calls, "force-unlock") != c.isReleased {
				t.Errorf("the commands are %q", calls)
			}
		})
	}
}

// There is no lock, as after a person has released it.
func TestTurnOfThisPodsNameHasEndedOnlyIfItIsOlderThanThePod(t *testing.T) {
	for name, c := range map[string]struct {
		pod                    string
		started, written, code int
	}{
		"a namesake":        {"me", podBegins, beforePod, reachedInit},
		"another container": {"me", podBegins, withinPod, result.ExitRetry},
		"an older release":  {"me", podBegins, 0, result.ExitRetry},
		"no start time":     {"me", 0, beforePod, result.ExitRetry},
		"an older pod":      {"old", podBegins, beforePod, result.ExitRetry},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPodRun(t)
			r.beStep(podBegins, c.started)
			r.pod("old", lock.PodRunning, oneRunner)
			r.turnIn(c.written, c.pod)
			r.ends(c.code)
		})
	}
}

func TestEachWriteOfTheTurnHasItsTime(t *testing.T) {
	r := newPodRun(t)
	r.turnIn(beforePod, "gone")
	last := year(beforePod)
	wantNewer := func() {
		var spec coordinationv1.LeaseSpec
		if err := json.Unmarshal(r.Objects[podLease].Spec, &spec); err != nil || spec.AcquireTime == nil || !spec.AcquireTime.After(last) {
			t.Errorf("after %s, the Lease has %s", last, r.Objects[podLease].Spec)
			return
		}
		last = spec.AcquireTime.Time
	}
	r.At(1, "GET secrets", wantNewer)
	r.ends(reachedInit)
	wantNewer()
}

func TestSuccessorReleasesOnlyAnOlderLockOfTheBucket(t *testing.T) {
	const bucket = `state) printf 'Error: Error acquiring the state lock\n\nError message: held\nLock Info:\n  ID:        in-bucket\n  Who:       captf@me\n  Created:   %s\n' >&2; exit 1 ;;
force-unlock) echo "$*" >"$HOME/unlocked"; echo 'The state has been successfully unlocked!'; exit ;;
apply) exit 1 ;;` + printsVersion
	for name, c := range map[string]struct {
		leased, locked int
		host, dead     string // of the Lease
		isReleased     bool
	}{
		"the namesake's":                      {beforePod, beforePod, "me", "", true},
		"another container's":                 {beforePod, withinPod, "me", "", false},
		"one without a time":                  {beforePod, 0, "me", "", false},
		"the namesake's, after a second kill": {beforePod, beforePod, "gone", "me", true},
		"another's, after a second kill":      {beforePod, withinPod, "gone", "me", false},
		"a restarted container's, by hand":    {withinPod, withinPod, "me", "", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newStackRun(t)
			r.keepOwnBackend()
			r.beStep(podBegins, podBegins)
			r.lockedIn(c.leased, lock.Info{Who: "captf-runner@" + c.host, Operation: naming.OperationProxy, Info: c.dead})
			r.turnIn(c.leased, c.host)
			if c.leased == withinPod {
				r.options.ForceUnlock = "lock-id"
			}
			r.scripted(result.ExitFailed, fmt.Sprintf(bucket, year(c.locked)))
			if unlocked, _ := os.ReadFile(r.dir + "/work/unlocked"); strings.Contains(string(unlocked), "in-bucket") != c.isReleased {
				t.Errorf("the runtime was told to release %q\n%s", unlocked, &r.log)
			}
		})
	}
}
