//go:build integration

package lock

import (
	"maps"
	"net/http"
	"sync/atomic"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// TestFence has a late write of a dead run, which is based on the state from when that run died. It
// is accepted until another run releases the dead one's lock, and must be refused from then on.
func TestFence(t *testing.T) {
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		f.Must(t, 0, "apply")
		parts := []string{naming.StateSecret(k.Suffix, 0), addSurplus(t, k, 1)}
		key := f.PlanKey(t)

		f.Must(t, 0, "plan", "--plan-key-file", key)
		for _, name := range parts {
			if err := writeLate(t, k, k.Read(t, name)); err != nil {
				t.Errorf("%s: a write upon what is there: %v", name, err)
			}
		}

		before := map[string]*corev1.Secret{}
		for _, name := range parts {
			before[name] = k.Read(t, name)
		}
		k.Hold(t, harness.StaleID, "runner@gone")
		o := f.Must(t, 0, "plan", "--plan-key-file", key, "--force-unlock", harness.StaleID)
		harness.WantUnlock(t, o, result.OutcomeReleased)
		for name, old := range before {
			if err := writeLate(t, k, old); !apierrors.IsConflict(err) {
				t.Errorf("%s: the late write: %v, want a conflict", name, err)
			}
			now := k.Read(t, name)
			if string(now.Data["tfstate"]) != string(old.Data["tfstate"]) || !maps.Equal(now.Labels, old.Labels) {
				t.Errorf("%s: the fence has changed more than the version", name)
			}
		}
	})
}

// writeLate sends the request of a runtime that has read this version of the Secret.
func writeLate(t *testing.T, k *harness.Kubernetes, read *corev1.Secret) error {
	read.Labels = maps.Clone(read.Labels)
	read.Labels["late"] = "true"
	_, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Update(t.Context(), read, metav1.UpdateOptions{})
	return err
}

// addSurplus adds a chunk after the state, like one that Terraform leaves when a state has become smaller.
func addSurplus(t *testing.T, k *harness.Kubernetes, part int) (name string) {
	t.Helper()
	base := k.Secret(t)
	name = naming.StateSecret(k.Suffix, part)
	chunk := &corev1.Secret{Name: name, Labels: base.Labels, Data: map[string][]byte{"tfstate": []byte("the end of a longer state")}}
	if _, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Create(t.Context(), chunk, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestFenceOfEmptyState has a run that was killed between the two requests that write the first
// state. The second one may arrive late, too, so it must be fenced off; that of a living run must
// not.
func TestFenceOfEmptyState(t *testing.T) {
	t.Parallel()
	for holder, want := range map[string]struct {
		code   int
		fenced bool
	}{harness.StaleID: {0, true}, harness.OtherID: {result.ExitRetry, false}} {
		t.Run(holder, func(t *testing.T) {
			f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
			key := f.PlanKey(t)
			f.Must(t, 0, "plan", "--plan-key-file", key)
			emptyState(t, k, naming.StateSecret(k.Suffix, 0))
			k.Hold(t, holder, "runner@gone")
			var fenced atomic.Bool
			h.Harms(func(r *http.Request) harness.Fate {
				if fences(r) {
					fenced.Store(true)
				}
				return harness.Passes
			})
			o := f.Must(t, want.code, "plan", "--plan-key-file", key, "--force-unlock", harness.StaleID, "--lock-timeout", "0")
			if got := fenced.Load(); got != want.fenced {
				t.Errorf("fenced: %v, want %v\n%s", got, want.fenced, o)
			}
		})
	}
}

// emptyState removes the state from a Secret.
func emptyState(t *testing.T, k *harness.Kubernetes, name string) {
	t.Helper()
	secret := k.Read(t, name)
	secret.Data = nil
	if _, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// TestStopDuringFence tells a run to stop while it puts up the fence: the dead run's lock must stay.
func TestStopDuringFence(t *testing.T) {
	t.Parallel()
	f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
	f.Must(t, 0, "apply")
	k.Hold(t, harness.StaleID, "runner@gone")
	asked := make(chan struct{}, 100)
	h.Harms(func(r *http.Request) harness.Fate {
		if !fences(r) {
			return harness.Passes
		}
		asked <- struct{}{}
		return harness.Hangs
	})
	l := f.Start(t, "apply", "--force-unlock", harness.StaleID)
	<-asked
	l.Signal(t, syscall.SIGTERM)
	o := l.Finish(t)
	harness.WantInterrupted(t, o, "force-unlock")
	if got := o.Steps(); got != "init" {
		t.Errorf("steps %q, want none after the stop\n%s", got, o)
	}
	if id := k.Holder(t); id != harness.StaleID {
		t.Errorf("the lock is held by %q, want that it was left alone\n%s", id, o)
	}
}

// TestFenceOfOwnLock kills a runtime whose write arrives late: it must be refused once the run has
// released the lock that its child left.
func TestFenceOfOwnLock(t *testing.T) {
	harness.OnEachPath(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		f.SlowSecond(t, "5m")
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingSecond)
		read := k.Read(t, naming.StateSecret(k.Suffix, 0))
		l.Child(t, "apply").Kill(t)
		o := l.Finish(t)
		if !o.Result.Lock.Released {
			t.Errorf("lock = %+v, want it released\n%s", o.Result.Lock, o)
		}
		if err := writeLate(t, k, read); !apierrors.IsConflict(err) {
			t.Errorf("the late write: %v, want a conflict\n%s", err, o)
		}
	})
}

// fences matches the runner's own writes to the Secrets of a state.
func fences(r *http.Request) bool {
	return r.Method == http.MethodPut && harness.About("secrets")(r) && r.UserAgent() == "captf-runner"
}
