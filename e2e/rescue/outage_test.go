//go:build integration

package rescue

import (
	"net/http"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// TestRescueAfterOutage has an API server that is unreachable when the runtime wants to save the
// state and release the lock, and comes back later. The runner must release the lock that its own
// child has left, and save the state, so that nothing is left to do.
func TestRescueAfterOutage(t *testing.T) {
	t.Parallel()
	harness.EachPath(t, func(t *testing.T, env []string) {
		t.Parallel()
		harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
			t.Parallel()
			f, k, h := harness.FaultyCluster(t, runtime)
			f.Env = append(f.Env, env...)
			f.Timeout += 2 * time.Minute                          // for which the relay repeats a save
			f.Must(t, 0, "plan", "--plan-key-file", f.PlanKey(t)) // creates the first state
			f.Slow(t, "4s", true)
			l := f.Start(t, "apply", "--lock-timeout", "2m")
			l.Says(t, harness.CreatingFirst)
			l.Await(t, "the lock is known", func() bool { r := l.Partial(); return r != nil && r.Lock.ID != "" })
			h.Harms(harness.When(harness.Everything, harness.Cut))
			l.AwaitLong(t, "the rescue begins", func() bool { return strings.Contains(l.Stderr.String(), "rescuing it") })
			if k.Holder(t) == "" {
				t.Error("the lock is free: this test shows nothing")
			}
			h.Harms(nil)
			wantSavedAfterOutage(t, f, l.Finish(t))
		})
	})
}

// wantSavedAfterOutage checks a run that was cut off from the API server until its runtime had ended.
func wantSavedAfterOutage(t *testing.T, f *harness.Fixture, o harness.Outcome) {
	t.Helper()
	if o.Code != result.ExitRetry {
		t.Errorf("exit %d, want %d\n%s", o.Code, result.ExitRetry, o)
	}
	harness.WantSaved(t, o, result.SavedPushed)
	if l := o.Result.Lock; !l.Released {
		t.Errorf("lock = %+v, want the own one released\n%s", l, o)
	}
	if id := f.Backend.Holder(t); id != "" {
		t.Errorf("the lock is still held by %s", id)
	}
	harness.WantInFlight(t, o)
	wantNothingLost(t, f, o)
}

// wantNothingLost checks that the state has all that a run has made. A checkpoint that fails ends an apply before its second file.
func wantNothingLost(t *testing.T, f *harness.Fixture, o harness.Outcome) {
	t.Helper()
	if o.Result.Checkpoint != "" {
		f.WantState(t, "probe_file.first")
		harness.WantChanges(t, f.Must(t, 0, "apply"), result.Changes{Add: 1})
	}
	f.WantNothingToDo(t)
}

// TestRescueAfterRestart does the same with an API server of its own that is stopped and started again.
func TestRescueAfterRestart(t *testing.T) {
	t.Parallel()
	server := kubetest.Start(t)
	f := harness.New(t, tools.Runtimes(t)[0], nil)
	namespace := server.Namespace(t)
	object := naming.Object{Kind: naming.Cluster, Namespace: namespace, Name: "c", Cluster: "c"}
	f.Backend = &harness.Kubernetes{
		Server: server, Object: object, Suffix: naming.Suffix(object),
		Kubeconfig: server.Kubeconfig(t, namespace, server.RunnerRules()),
	}
	f.Timeout += time.Minute // for which the runner holds the second create back, while it cannot write its journal
	f.Slow(t, "4s", true)
	l := f.Start(t, "apply", "--lock-timeout", "2m")
	l.Says(t, harness.CreatingFirst)
	l.Await(t, "the lock is known", func() bool { r := l.Partial(); return r != nil && r.Lock.ID != "" })
	server.StopAPI()
	l.AwaitLong(t, "the rescue begins", func() bool { return strings.Contains(l.Stderr.String(), "rescuing it") })
	if err := server.StartAPI(); err != nil {
		t.Fatal(err)
	}
	wantSavedAfterOutage(t, f, l.Finish(t))
}

// TestRescueSecretsAreRefused has an API server that accepts no Secret at all, so that only the
// rescue directory is left.
func TestRescueSecretsAreRefused(t *testing.T) {
	t.Parallel()
	f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
	f.Must(t, 0, "plan", "--plan-key-file", f.PlanKey(t))
	h.Harms(harness.When(func(r *http.Request) bool { return r.Method != http.MethodGet && harness.About("secrets")(r) }, harness.Denied))
	rescue := t.TempDir()
	o := f.Must(t, result.ExitPerson, "apply", "--lock-timeout", "0", "--rescue-dir", rescue, "--on-unknown=continue") // or it would not begin
	harness.WantSaved(t, o, result.SavedRescueDir)
	harness.WantRescued(t, o, harness.OnlyFile(t, rescue))
	if set := rescueSet(t, k); len(set) > 0 {
		t.Errorf("there are %d Secrets", len(set))
	}
}

// TestRescueWaitsForRights takes away the permission to write Secrets, and gives it back after
// every place for the state has been tried once. The run must not end with a state that would be
// lost with its pod.
func TestRescueWaitsForRights(t *testing.T) {
	t.Parallel()
	harness.OnEachPath(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		t.Parallel()
		f.Slow(t, "4s", true)
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingFirst)
		giveBack := rights(t, k)
		k.Forbid(t, "secrets", "update")
		k.Forbid(t, "secrets", "create")
		l.Says(t, "rescue: the state could not be stored in Secrets")
		l.Await(t, "the result names the file", func() bool {
			r := l.Partial()
			return r != nil && r.State != nil && r.State.Saved == result.SavedLost && strings.HasSuffix(r.State.Where, ".tfstate")
		})
		giveBack()
		o := l.Finish(t)
		harness.WantSaved(t, o, result.SavedPushed)
		harness.WantFree(t, f, o)
		if left := keptStates(t, f); len(left) > 0 {
			t.Errorf("%v are still there, though the state is where it belongs", left)
		}
		wantNothingLost(t, f, o)
	})
}

// TestRescueAfterRightsWentAtOnce takes away the permissions before the runner has seen which lock
// its child holds, and gives them back when the state has to be saved. The runner must then find
// out, and not wait for its own lock.
func TestRescueAfterRightsWentAtOnce(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f, k, h := harness.FaultyCluster(t, runtime)
		f.Must(t, 0, "plan", "--plan-key-file", f.PlanKey(t)) // creates the first state
		f.Slow(t, "3s", true)
		h.Harms(harness.When(func(r *http.Request) bool { return r.UserAgent() == "captf-runner" && harness.About("leases")(r) }, harness.Denied))
		l := f.Start(t, "apply", "--lock-timeout", "35s")
		l.Says(t, harness.CreatingFirst)
		h.Harms(harness.When(harness.Everything, harness.Denied))
		l.Says(t, "rescuing it")
		if k.Holder(t) == "" {
			t.Error("the lock is free: this test shows nothing")
		}
		if id := l.Partial().Lock.ID; id != "" {
			t.Errorf("the lock %s is known: this test shows nothing", id)
		}
		h.Harms(nil)
		wantSavedAfterOutage(t, f, l.Finish(t))
	})
}

// rights remembers the permissions of the run. giveBack restores them.
func rights(t *testing.T, k *harness.Kubernetes) (giveBack func()) {
	t.Helper()
	roles := k.Server.Clientset().RbacV1().Roles(k.Object.Namespace)
	before, err := roles.List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		for _, role := range before.Items {
			role.ResourceVersion = ""
			if _, err := roles.Update(t.Context(), &role, metav1.UpdateOptions{}); err != nil {
				t.Error(err)
			}
		}
	}
}
