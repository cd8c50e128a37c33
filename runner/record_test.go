package runner

import (
	"net/http"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const resourceInState = `{"mode": "managed", "type": "terraform_data", "name": "a", "instances": [{"attributes": {"id": "1"}}]}`

// stackRun is a run with --stack prod on that stack's own suffix, in a pod of the Job "nightly".
type stackRun struct {
	*podRun
	suffix string
}

func newRecordedRun(t *testing.T) stackRun {
	r := stackRun{podRun: newStackRun(t)}
	r.suffix = naming.Suffix(r.stack.Object)
	r.options.BackendConfig[0] = "secret_suffix=" + r.suffix
	r.options.PlanKeyFile = r.process.Account + "/token"
	me := r.Objects["pods/me"]
	me.OwnerReferences = []metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: "nightly", UID: "job-uid"}}
	r.Put("pods", me)
	return r
}

// locksAtStart changes the lock's Lease once the run has begun, as a runtime would that takes and releases it.
func (r stackRun) locksAtStart() {
	r.At(1, "POST secrets", func() { r.lease(naming.LockLease(r.suffix), "", nil) })
}

func (r stackRun) history() history.History {
	h, _ := history.Decode(r.Objects["secrets/"+history.SecretName(r.suffix)].Data)
	return h
}

func (r stackRun) record(runs ...history.Run) {
	meta, data, _ := history.History{Runs: runs}.Encode(r.stack.Object)
	r.Put("secrets", fakeapi.Object{ObjectMeta: meta, Data: data})
}

func (r stackRun) hasBackup() bool {
	_, exists := r.Objects["secrets/"+naming.BackupSecret(r.suffix, 1, 0)]
	return exists
}

func TestRunIsRecordedAtItsStartAndItsEnd(t *testing.T) {
	r := newRecordedRun(t)
	var started history.History
	r.At(1, "PUT secrets/"+history.SecretName(r.suffix), func() { started = r.history() })
	s := r.ends(reachedInit)
	r.ends(reachedInit)
	if len(started.Runs) != 1 || !started.Runs[0].RunsInPod() {
		t.Errorf("before its end, the history is %+v", started)
	}
	runs := r.history().Runs
	if len(runs) != 2 || runs[0].Outcome != "Failed" || runs[0].Job != "nightly" || runs[0].Plain.Pod != "me" {
		t.Errorf("the history is %+v", runs)
	}
	if s.operation.Reviews == nil || s.request.AlwaysHash || s.request.PrefixP2 {
		t.Errorf("the pod's Job has to keep the diff, and must not change a hash: %+v", s.request)
	}
}

func TestRunThatNeverStartsIsRecordedUnlessItIsRefused(t *testing.T) {
	r := newRecordedRun(t)
	r.Put("secrets", fakeapi.Object{Name: "captf-require-approval-" + r.suffix})
	r.ends(result.ExitUsage, "requires an approval")
	r.options.Root += "/missing"
	r.ends(result.ExitUsage, "missing")
	r.options.Op = naming.Drift
	r.ends(result.ExitUsage, "missing")
	if runs := r.history().Runs; len(runs) != 1 || runs[0].Op != naming.Drift || !runs[0].Untouched {
		t.Errorf("the history is %+v, want only the drift check", runs)
	}
}

func TestRunRecordsThatEarlierOnesHaveDied(t *testing.T) {
	r := newRecordedRun(t)
	var earlier []history.Run
	for pod, phase := range map[string]lock.PodPhase{"gone": "", "failed": lock.PodFailed, "living": lock.PodRunning} {
		earlier = append(earlier, history.Run{UID: pod, Op: naming.Apply, Outcome: history.Running, Plain: &history.Plain{Pod: pod, PodUID: pod}})
		if phase != "" {
			r.Put("pods", fakeapi.Object{Name: pod, UID: types.UID(pod), Status: []byte(`{"phase": "` + phase + `"}`)})
		}
	}
	r.record(earlier...)
	r.ends(reachedInit)
	for _, run := range r.history().Runs[:3] {
		if lives := run.UID == "living"; run.RunsInPod() != lives || run.Unfinished == lives {
			t.Errorf("the run of pod %s is %+v", run.UID, run)
		}
	}
}

func TestStateIsBackedUpAroundARunThatMayWriteIt(t *testing.T) {
	for op, want := range map[naming.Op]struct{ before, after bool }{naming.Apply: {true, true}, naming.Drift: {false, true}, naming.Plan: {}} {
		r := newRecordedRun(t)
		r.options.Op = op
		r.state(r.suffix, "prod", resourceInState)
		r.locksAtStart()
		s := r.ends(reachedInit)
		if r.hasBackup() != want.after || r.history().Runs[0].Untouched {
			t.Errorf("after %s, there is a backup: %t", op, r.hasBackup())
		}
		delete(r.Objects, "secrets/"+naming.BackupSecret(r.suffix, 1, 0))
		s.standalone.Open(t.Context(), &s.request, &s.stores)
		_ = s.standalone.Enter(t.Context())
		if r.hasBackup() != want.before {
			t.Errorf("before %s, there is a backup: %t", op, r.hasBackup())
		}
	}
}

func TestStateIsBackedUpOnlyOnceItsLockIsFree(t *testing.T) {
	r := newRecordedRun(t)
	r.state(r.suffix, "prod", resourceInState)
	r.lease(naming.LockLease(r.suffix), "lock-id", map[string]string{lock.InfoAnnotation: `{"ID": "lock-id", "Who": "me@laptop"}`})
	r.scripted(result.ExitRetry, "")
	if run := r.history().Runs[0]; r.hasBackup() || !run.Untouched {
		t.Errorf("behind another's lock, there is a backup: %t, and the run is %+v", r.hasBackup(), run)
	}

	r.options.LockTimeout = time.Minute
	r.At(1, "PUT secrets/"+history.SecretName(r.suffix), func() { r.lease(naming.LockLease(r.suffix), "", nil) })
	r.options.Op = naming.Destroy
	s := r.newSetup(Host{})
	defer s.close()
	err := s.prepare(t.Context())
	if err == nil {
		s.wire(t.Context())
		err = inOrder(t.Context(), s.standalone.Enter, s.operation.Recover)
	}
	if err != nil || !r.hasBackup() {
		t.Errorf("once the lock is free, there is a backup: %t, error %v", r.hasBackup(), err)
	}
}

func TestRunGoesOnWithoutItsRecord(t *testing.T) {
	r := newRecordedRun(t)
	r.state(r.suffix, "prod", resourceInState)
	r.Fail("POST secrets", http.StatusForbidden)
	r.ends(reachedInit)
	for _, warning := range []string{"could not be recorded", "could not be backed up"} {
		if !strings.Contains(r.log.String(), warning) {
			t.Errorf("the log lacks %q:\n%s", warning, &r.log)
		}
	}
}
