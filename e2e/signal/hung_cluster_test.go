//go:build integration

package signal

import (
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestHungCluster has the API server stop answering in the middle of an apply. A run that is then
// stopped must end within its budget, and say which lock its child could not release and what may
// exist without being in the state. Neither events nor the copy of the result for the Job may delay
// it.
func TestHungCluster(t *testing.T) {
	t.Parallel()
	const budget = 12 * time.Second
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f, k, h := harness.FaultyCluster(t, runtime)
		f.Slow(t, "5m", false)
		l := f.Start(t, "apply", "--lock-timeout", "0", "--stop-timeout", budget.String(),
			"--event-object", "v1/ConfigMap/"+k.Object.Namespace+"/x/uid", "--job-name", "the-job", "--job-uid", harness.JobUID)
		l.Says(t, harness.CreatingFirst)
		l.Await(t, "the lock is known", func() bool { r := l.Partial(); return r != nil && r.Lock.ID != "" })
		h.Harms(harness.When(harness.Everything, harness.Hangs))
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		wantInsideBudget(t, l, budget)
		harness.WantInterrupted(t, o, "apply")
		harness.WantInFlight(t, o, "probe_file.first")
		if id := k.Holder(t); id == "" || o.Result.Lock.ID != id || o.Result.Lock.Released {
			t.Errorf("lock = %+v, it is held by %q\n%s", o.Result.Lock, id, o)
		}
	})
}

// TestHungEvents has an API server that answers everything except events: the run must not wait for them.
func TestHungEvents(t *testing.T) {
	t.Parallel()
	f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
	h.Harms(harness.When(harness.About("events"), harness.Hangs))
	f.Must(t, 0, "apply", "--event-object", "v1/ConfigMap/"+k.Object.Namespace+"/x/uid")
	f.WantState(t, harness.Both...)
	h.WantHarmed(t)
}
