//go:build integration

package launch

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/launch/internal/orphan"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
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

func (m *managed) collectWitness() {
	m.Helper()
	m.must(m.launcher.Clients.Leases.Delete(m.Context(), orphan.Name(m.spec.Owner.UID), metav1.DeleteOptions{}))
}

func (m *managed) stateName() string { return naming.StateSecret(naming.Suffix(m.object.id), 0) }

func (m *managed) collectState() {
	m.Helper()
	m.must(m.launcher.Clients.Secrets.Delete(m.Context(), m.stateName(), metav1.DeleteOptions{}))
}

func TestKeptStateIsTakenOver(t *testing.T) {
	for name, keep := range map[string]func(*managed){
		"by policy": func(m *managed) { m.spec.Schedule.OnDelete = DeletionKeep },
		"while the collector orphans": func(m *managed) {
			m.spec.Schedule = m.spec.Schedule.For(&metav1.ObjectMeta{DeletionTimestamp: new(metav1.Now()), Finalizers: []string{metav1.FinalizerOrphanDependents}})
		},
		"after it has orphaned": func(m *managed) {
			held, err := m.launcher.Clients.Leases.Get(m.Context(), orphan.Name(m.spec.Owner.UID), metav1.GetOptions{})
			m.must(err)
			held.OwnerReferences = nil
			_, err = m.launcher.Clients.Leases.Update(m.Context(), held, metav1.UpdateOptions{})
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

			m.collectWitness()
			m.deleteJobs()
			if m.comesTo(ReasonKept); m.owners() > 0 { // a stale cache still has the object
				t.Fatal("the object that is gone owns the state again")
			}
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

// appliedInTwoSecrets returns an applied object whose state is too large for one Secret.
func appliedInTwoSecrets(t *testing.T) *managed {
	m := manage(t)
	m.spec.Template.Runtime = RuntimeTerraform
	m.run(naming.Apply, jobtest.Succeeded)
	m.collectState() // and put a larger one in its place, before the launcher sees it
	random := make([]byte, state.ChunkSize)
	_, _ = rand.Read(random)
	const text = `{"version":4,"serial":1,"lineage":"l-1","resources":[{"mode":"managed","type":"a","name":"r","instances":[{"attributes":{"id":%q}}]}]}`
	store := statetest.Cluster{Object: m.object.id, Suffix: naming.Suffix(m.object.id), Secrets: m.client.CoreV1().Secrets(m.object.id.Namespace)}
	store.Put(t, statetest.Gzip(fmt.Appendf(nil, text, base64.StdEncoding.EncodeToString(random))))
	m.comesTo(ReasonDone)
	return m
}

func TestDestroyWithoutAWitness(t *testing.T) {
	deleted := func(m *managed) {
		m.collectWitness()
		m.deleteJobs()
		m.spec.Schedule.Deleting = true
	}
	t.Run("the state is owned", func(t *testing.T) {
		m := applied(t)
		deleted(m)
		m.starts(naming.Destroy)
	})
	t.Run("the state was collected", func(t *testing.T) {
		m := applied(t)
		m.collectState()
		deleted(m)
		m.run(naming.Restore, jobtest.Succeeded)
		m.starts(naming.Destroy)
	})
	for name, part := range map[string]int{"its first Secret was collected": 0, "its last Secret was collected": 1} {
		t.Run(name, func(t *testing.T) {
			m := appliedInTwoSecrets(t)
			m.must(m.launcher.Clients.Secrets.Delete(m.Context(), naming.StateSecret(naming.Suffix(m.object.id), part), metav1.DeleteOptions{}))
			deleted(m)
			m.starts(naming.Restore)
		})
	}
	t.Run("the state is damaged, and has all its Secrets", func(t *testing.T) {
		m := appliedInTwoSecrets(t)
		_, err := m.launcher.Clients.Secrets.Patch(m.Context(), m.stateName(), types.MergePatchType, []byte(`{"data":{"tfstate":"AAAA"}}`), metav1.PatchOptions{})
		m.must(err)
		deleted(m)
		m.comesTo(string(state.Corrupt))
	})
	t.Run("the first apply was collected", func(t *testing.T) {
		m := manage(t)
		m.run(naming.Apply, jobtest.Succeeded)
		deleted(m)
		m.ahead = time.Hour // past the lease of a Job that is gone
		m.run(naming.Destroy, jobtest.Failed)
		m.comesTo(ReasonDue)
	})
	t.Run("under review", func(t *testing.T) {
		m := applied(t)
		m.spec.Schedule.OnDelete = DeletionReview
		m.comesTo(ReasonDone)
		deleted(m)
		m.starts(naming.Plan)
	})
}

func TestKeepWhilePaused(t *testing.T) {
	m := applied(t)
	m.spec.Schedule = Schedule{OnDelete: DeletionKeep, Paused: true}
	if m.comesTo(ReasonPaused); m.owners() > 0 {
		t.Error("a foreground deletion would collect the state")
	}
	own, object := m.spec.Schedule, &metav1.ObjectMeta{DeletionTimestamp: new(metav1.Now()), Finalizers: []string{metav1.FinalizerDeleteDependents}}
	m.spec.Schedule = own.For(object)
	m.comesTo(ReasonPaused)
	object.Finalizers = nil
	m.spec.Schedule = own.For(object)
	m.comesTo(ReasonKept)
}

func TestReleaseIsHeldUp(t *testing.T) {
	for reason, spoil := range map[string]func(*managed){
		"StateLost": (*managed).collectState,
		string(state.Mislabelled): func(m *managed) {
			patch := `{"metadata":{"labels":{"` + naming.LabelOwnerName + `":"other"}}}`
			_, err := m.launcher.Clients.Secrets.Patch(m.Context(), m.stateName(), types.MergePatchType, []byte(patch), metav1.PatchOptions{})
			m.must(err)
		},
		string(lease.WaitingForJob): func(m *managed) {
			m.inputs("b")
			m.spec.Schedule.OnDelete = DeletionKeep
			m.starts(naming.Apply)
			m.deleteJobs()
		},
	} {
		t.Run(reason, func(t *testing.T) {
			m := applied(t)
			spoil(m)
			m.spec.Schedule = Schedule{OnDelete: DeletionKeep, Deleting: true}
			if m.comesTo(reason).Gone {
				t.Error("the object goes")
			}
		})
	}
}
