//go:build integration

package launch

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

// owners returns how many owners the state and its lock have together.
func (m *managed) owners() int {
	m.Helper()
	suffix := naming.Suffix(m.object.id)
	state, err := m.launcher.Clients.Secrets.Get(m.Context(), naming.StateSecret(suffix, 0), metav1.GetOptions{})
	m.must(err)
	lock, err := m.launcher.Clients.Leases.Get(m.Context(), naming.LockLease(suffix), metav1.GetOptions{})
	m.must(err)
	return len(state.OwnerReferences) + len(lock.OwnerReferences)
}

func TestKeptStateIsTakenOver(t *testing.T) {
	for name, keep := range map[string]func(*managed){
		"by policy": func(m *managed) { m.spec.Schedule.OnDelete = DeletionKeep },
		"while the collector orphans": func(m *managed) {
			m.spec.Schedule = m.spec.Schedule.For(&metav1.ObjectMeta{DeletionTimestamp: new(metav1.Now()), Finalizers: []string{metav1.FinalizerOrphanDependents}})
		},
		"after it has orphaned": func(m *managed) {
			witness, err := m.launcher.Clients.Leases.Get(m.Context(), witnessOf(m.spec.Owner).Name, metav1.GetOptions{})
			m.must(err)
			witness.OwnerReferences = nil
			_, err = m.launcher.Clients.Leases.Update(m.Context(), witness, metav1.UpdateOptions{})
			m.must(err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := applied(t)
			m.inputs("b")
			job := m.starts(naming.Apply)
			keep(m)
			m.spec.Schedule.Deleting = true
			m.comesTo(ReasonRunning) // it would be deleted with its owner
			m.end(job, jobtest.Succeeded)
			for range 2 { // the finalizer may not have been removed
				if !m.comesTo(ReasonKept).Gone || m.owners() > 0 {
					t.Fatalf("the object stays, or %d owner references do", m.owners())
				}
			}

			m.deleteJobs()
			m.spec.Owner.UID, m.spec.Schedule = "another", Schedule{}
			m.comesTo(ReasonDone)
			if m.shows(ConditionReady, "True Applied"); m.owners() != 2 {
				t.Errorf("the new object has %d owner references", m.owners())
			}
		})
	}
}

func TestDestroyAfterReview(t *testing.T) {
	m := applied(t)
	m.spec.Schedule.OnDelete = DeletionReview
	if m.comesTo(ReasonDone); m.owners() > 0 {
		t.Error("a foreground deletion would collect the state")
	}
	m.inputs("never-applied")
	m.spec.Schedule.Deleting = true
	if args := m.run(naming.Plan, reports(`"plan":{"hash":"p2:1","delete":1}`)); !strings.Contains(args, " --destroy") || !strings.Contains(args, "--image=a ") {
		t.Errorf("the plan has %s", args)
	}
	m.spec.Schedule.ApprovedPlan = m.comesTo(ReasonNeedsApproval).Plan.Hash
	m.kubelet.Resources = 0
	if args := m.run(naming.Destroy, jobtest.Succeeded); !strings.Contains(args, "--expect-plan=p2:1") {
		t.Errorf("the destroy has %s", args)
	}
	if !m.comesTo(ReasonDestroyed).Gone {
		t.Error("the object stays")
	}
}

// The destroy may import what a killed apply has created, and nobody has seen a plan with that.
func TestReviewOfAnEmptyState(t *testing.T) {
	m := manage(t)
	m.kubelet.Resources = 0
	m.run(naming.Apply, jobtest.Failed)
	m.spec.Schedule, m.kubelet.Resources = Schedule{Deleting: true, OnDelete: "misspelt"}, 1
	if args := m.run(naming.Destroy, stopsAs("plan-changed")); !strings.Contains(args, "--expect-plan="+noPlan) {
		t.Errorf("the destroy has %s", args)
	}
	m.starts(naming.Plan)
}
