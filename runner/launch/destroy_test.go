//go:build integration

package launch

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
)

// If a killed plan of an object that was never applied left its lock, the cleanup has to remove it:
// nothing else would.
func TestPassCleansUpAfterKilledPlan(t *testing.T) {
	f := setUp(t)
	f.object.desired = Desired{Op: naming.Plan, InputsHash: "h2:1"}
	job := f.start()
	if err := f.kubelet.Lock(t.Context(), "id-1", "root@"+job+"-x1y2z"); err != nil {
		t.Fatal(err)
	}
	f.finish(job, jobtest.End{Code: 137, Condition: "PodFailurePolicy"})
	f.object.desired = Desired{Op: naming.Destroy}
	if r := f.expect(Cleanup, ReasonDestroyed); !r.Gone {
		t.Error("the object may not go")
	}
	if got := f.leases(""); len(got) > 0 {
		t.Errorf("leases are left: %v", got)
	}
}

// encrypted makes a state from jobtest look encrypted, so that nobody can tell what is in it.
const encrypted = `{},"encryption_version":"v0"`

// An encrypted state does not show that it is empty. A second destroy proves it, by leaving the
// state unchanged (package chunks tests that with a real OpenTofu). Then the state is deleted, and
// a new object of this name can start.
func TestPassDestroysEncrypted(t *testing.T) {
	f := setUp(t)
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message, Serial: 1, Outputs: encrypted})

	f.object.desired = Desired{Op: naming.Destroy, Applied: true, Once: true}
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message, Serial: 2, Outputs: encrypted})
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message}) // finds nothing to destroy
	for range 2 {
		if r := f.expect(Cleanup, ReasonDestroyed); !r.Gone {
			t.Error("the object may not go")
		}
	}
	if got := f.secrets("tfstate=true"); len(got) > 0 {
		t.Errorf("chunks are left: %v", got)
	}
	f.deleteJobs()
	f.object.desired = Desired{Op: naming.Apply, InputsHash: "h2:1"}
	f.start()
}

// If anything writes an encrypted state after the destroy that found nothing, the state is kept.
// The number of destroys is limited, in case somebody keeps writing.
func TestPassKeepsEncrypted(t *testing.T) {
	f := setUp(t)
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message, Serial: 1, Outputs: encrypted})
	f.object.desired = Desired{Op: naming.Destroy, Applied: true}
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message, Serial: 2, Outputs: encrypted})
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message})
	f.must(f.kubelet.WriteState(t.Context(), 3, encrypted)) // from a workstation, in between
	f.finish(f.start(), jobtest.End{Message: jobtest.Succeeded.Message, Serial: 4, Outputs: encrypted})
	if r := f.expect(Refuse, "StateEncrypted"); !strings.Contains(r.Decision.Message, "3 destroys succeeded") {
		t.Errorf("message %q", r.Decision.Message)
	}
	if got := f.secrets("tfstate=true"); len(got) != 1 {
		t.Errorf("chunks %v, want one", got)
	}
	f.must(f.client.CoreV1().Secrets(f.object.id.Namespace).Delete(t.Context(), naming.StateSecret(naming.Suffix(f.object.id), 0), metav1.DeleteOptions{}))
	f.expect(Cleanup, ReasonDestroyed) // after a person has checked the state and deleted it
}

// An object that was never applied is being deleted, but somebody has just started to work on it.
// Their lock stays, and the cleanup waits for it.
func TestPassWaitsForForeignLockBeforeCleanup(t *testing.T) {
	f := setUp(t)
	f.object.desired = Desired{Op: naming.Destroy}
	f.must(f.kubelet.Lock(t.Context(), "id-1", "me@laptop"))
	for range 2 {
		r := f.expect(Wait, ReasonLockForeign)
		if r.Gone || r.After == 0 || !strings.Contains(r.Decision.Message, "me@laptop") || r.Condition.Reason != "StateLocked" {
			t.Errorf("gone %v, after %s, message %q, condition %+v", r.Gone, r.After, r.Decision.Message, r.Condition)
		}
	}
	if diff := cmp.Diff(map[string]int{"StateLocked": 1}, f.events()); diff != "" {
		t.Errorf("events (-want +got)\n%s", diff)
	}
	f.must(f.kubelet.Lock(t.Context(), "", ""))
	if r := f.expect(Cleanup, ReasonDestroyed); !r.Gone {
		t.Error("the object may not go")
	}
}

// A launcher died between taking the lease and creating the Job, then the object is deleted. The
// cleanup waits for the lease's grace period, and no longer.
func TestPassCleansUpAbandonedLease(t *testing.T) {
	f := setUp(t)
	name, err := naming.JobName(f.object.id, naming.Apply, 1, "h2:1", "")
	f.must(err)
	_, err = f.launcher.gate().Enter(t.Context(), lease.Claim{Object: f.object.id, Op: naming.Apply, Job: name, Deadline: time.Hour})
	f.must(err)
	f.object.desired = Desired{Op: naming.Destroy}
	if r := f.expect(Wait, string(lease.WaitingForJob)); r.Gone || r.After == 0 || !strings.Contains(r.Decision.Message, name) {
		t.Errorf("gone %v, after %s, message %q", r.Gone, r.After, r.Decision.Message)
	}
	f.launcher.Now = func() time.Time { return time.Now().Add(2 * lease.Grace) }
	if r := f.expect(Cleanup, ReasonDestroyed); !r.Gone {
		t.Error("the object may not go")
	}
	if got := f.leases(""); len(got) > 0 {
		t.Errorf("leases are left: %v", got)
	}
}

// deleteJobs removes all records of the object's runs.
func (f *fixture) deleteJobs() {
	f.Helper()
	for _, r := range f.jobs() {
		f.must(f.client.BatchV1().Jobs(f.object.id.Namespace).Delete(f.Context(), r.Name, metav1.DeleteOptions{
			PropagationPolicy: new(metav1.DeletePropagationBackground),
		}))
	}
	f.must(f.client.CoreV1().Pods(f.object.id.Namespace).DeleteCollection(f.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))
}
