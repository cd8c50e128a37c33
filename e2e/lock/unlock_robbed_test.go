//go:build integration

package lock

import (
	"strings"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// TestRobbed gives the lock of a living run to somebody else. The run must save its state, say that
// it has lost its lock, and leave the other holder's lock alone, although that is younger than the
// run.
func TestRobbed(t *testing.T) {
	harness.OnEachPath(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		f.Must(t, 0, "apply")
		f.Write(t, "slow_override.tf", "resource \"probe_file\" \"first\" {\n  delay = \"3s\"\n}\n")
		f.Variables(t, map[string]string{"content": `"two"`})
		wait := onceHeld(t, k, func() {
			editLease(t, k, func(lease *coordinationv1.Lease) {
				*lease.Spec.HolderIdentity = harness.OtherID
				now := time.Now().UTC().Add(time.Minute).Format(time.RFC3339Nano)
				lease.Annotations[lock.InfoAnnotation] = strings.Replace(harness.LockBody(harness.OtherID, harness.Other), "2026-01-02T03:04:05.678Z", now, 1)
			})
		})
		o := f.Must(t, result.ExitFailed, "apply")
		wait()
		r := o.Result
		if r.Error.Reason != result.ReasonLockLost || r.State == nil || r.State.Saved != result.SavedNormally || r.Lock.ID != harness.OtherID {
			t.Errorf("want a lost lock, a saved state and the new holder\n%s", o)
		}
		if id := k.Holder(t); id != harness.OtherID {
			t.Errorf("the new holder's lock is now held by %q", id)
		}
	})
}

// TestLeaseDeleted deletes the Lease of a living run: the run must save its state, and say that it
// has lost its lock.
func TestLeaseDeleted(t *testing.T) {
	t.Parallel()
	harness.OnEachPath(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		reached, open := f.Hold(t, "before-create-first")
		l := f.Start(t, "apply")
		reached(l)
		leases := k.Server.Clientset().CoordinationV1().Leases(k.Object.Namespace)
		if err := leases.Delete(t.Context(), naming.LockLease(k.Suffix), metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		open()
		o := l.Finish(t)
		if r := o.Result; o.Code != result.ExitFailed || r.Error.Reason != result.ReasonLockLost || r.State == nil || r.State.Saved != result.SavedNormally {
			t.Errorf("exit %d, want a lost lock and a saved state\n%s", o.Code, o)
		}
		f.WantState(t, harness.Both...)
		harness.WantFree(t, f, o)
	})
}

// onceHeld does something as soon as a run has the lock. wait returns once it is done.
func onceHeld(t *testing.T, k *harness.Kubernetes, do func()) (wait func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for k.Holder(t) == "" && t.Context().Err() == nil {
			time.Sleep(20 * time.Millisecond)
		}
		do()
	}()
	return func() { <-done }
}

// editLease changes the Lease by hand.
func editLease(t *testing.T, k *harness.Kubernetes, change func(*coordinationv1.Lease)) {
	lease := k.Lease(t)
	change(lease)
	if _, err := k.Server.Clientset().CoordinationV1().Leases(k.Object.Namespace).Update(t.Context(), lease, metav1.UpdateOptions{}); err != nil {
		t.Error(err)
	}
}
