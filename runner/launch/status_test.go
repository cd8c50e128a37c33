//go:build integration

package launch

import (
	"context"
	"errors"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// endShrunk ends a Job that has saved a state in which the output ip is empty.
func (m *managed) endShrunk(job *batchv1.Job, e jobtest.End) {
	m.Helper()
	m.serial++
	e.Serial, e.Outputs = m.serial, `{"ip":{"value":"","type":"string"}}`
	m.must(m.kubelet.Run(m.Context(), job.Name, e))
}

func (m *managed) passesOn(ip string) {
	m.Helper()
	secret, err := m.client.CoreV1().Secrets(m.object.id.Namespace).Get(m.Context(), m.spec.OutputsTo, metav1.GetOptions{})
	m.must(err)
	if got := string(secret.Data["ip"]); got != ip {
		m.Errorf("the Secret has the ip %q, want %q", got, ip)
	}
}

func TestDriftCheckLeavesTheOutputsAlone(t *testing.T) {
	drift, noDrift := reports(`"drift":{"detected":true,"create":1}`), reports(`"drift":{"detected":false}`)
	check := func(m *managed) *batchv1.Job {
		m.spec.Schedule.DriftEvery, m.ahead = time.Hour, 2*time.Hour
		job := m.starts(naming.Drift)
		m.spec.Schedule.DriftEvery = 0
		return job
	}
	unsaved := func(field string) func(*managed) {
		return func(m *managed) {
			m.endShrunk(check(m), drift)
			m.endShrunk(check(m), reports(`"drift":{"detected":false,"`+field+`":true}`))
			m.comesTo(ReasonDone)
			m.shows(ConditionDrifted, "False NoDrift: nothing was saved")
		}
	}
	for name, tt := range map[string]struct{ shrink, settle func(*managed) }{
		"drift, and an apply": {
			func(m *managed) { m.endShrunk(check(m), drift) },
			func(m *managed) { m.inputs("b"); m.endShrunk(m.starts(naming.Apply), jobtest.Succeeded) },
		},
		"a failure, and a refresh": {
			func(m *managed) { m.endShrunk(check(m), jobtest.Failed) },
			func(m *managed) {
				m.spec.Schedule.RefreshEvery = time.Hour
				m.endShrunk(m.starts(naming.Refresh), jobtest.Succeeded)
			},
		},
		"a skipped save, and no drift": {unsaved("saveSkipped"), func(m *managed) { m.endShrunk(check(m), noDrift) }},
		"a refused save, and no drift": {unsaved("saveRefused"), func(m *managed) { m.endShrunk(check(m), noDrift) }},
		"a deleted Job, and no drift": {
			func(m *managed) { m.endShrunk(check(m), drift); m.deleteJobs() },
			func(m *managed) { m.endShrunk(check(m), noDrift) },
		},
		"a restore, and no drift": {
			func(m *managed) {
				m.endShrunk(check(m), drift)
				m.comesTo(ReasonDone)
				sets, err := backup.Store{Secrets: m.launcher.Clients.Secrets}.List(m.Context(), m.object.id)
				m.must(err)
				m.collectState()
				m.object.uid, m.object.desired = "", Desired{Op: naming.Restore, Tick: "by hand", Restore: Restore{Set: sets[0].Name}}
				m.endShrunk(&batchv1.Job{Name: m.start()}, jobtest.Succeeded)
			},
			func(m *managed) { m.endShrunk(check(m), noDrift) },
		},
		"a check by hand, and no drift": {
			func(m *managed) {
				m.object.uid, m.object.desired = "", Desired{Op: naming.Drift, Tick: "by hand"}
				m.endShrunk(&batchv1.Job{Name: m.start()}, drift)
			},
			func(m *managed) { m.endShrunk(check(m), noDrift) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := applied(t)
			m.spec.OutputsTo = "out"
			m.comesTo(ReasonDone)
			tt.shrink(m)
			m.comesTo(ReasonDone)
			m.passesOn("10.0.0.1")
			m.shows(ConditionReady, "True Applied")
			drifted := meta.FindStatusCondition(m.conditions, ConditionDrifted)
			m.shows(ConditionDrifted, string(drifted.Status)+" "+drifted.Reason+": Secret out keeps its values")

			tt.settle(m)
			m.ahead = 0
			m.comesTo(ReasonDone)
			m.passesOn("")
		})
	}
}

func TestMissingStateInADeletedNamespace(t *testing.T) {
	for name, tt := range map[string]struct {
		started, terminating bool
		policy               Deletion
		want                 string
	}{
		"an apply has failed":     {true, true, DeletionDestroy, ReasonNamespaceTerminating},
		"the state is to be kept": {true, true, DeletionKeep, ReasonNamespaceTerminating},
		"nothing has run":         {false, true, DeletionDestroy, ReasonDestroyed},
		"the namespace stays":     {true, false, DeletionDestroy, ReasonDestroyed},
	} {
		t.Run(name, func(t *testing.T) {
			m := manage(t)
			namespace := m.object.id.Namespace
			m.spec.Schedule = Schedule{OnDelete: tt.policy, Paused: true}
			status := m.comesTo(ReasonPaused)
			m.spec.Schedule.Paused = false
			if tt.started {
				status = m.comesTo(ReasonDue)
				m.end(&batchv1.Job{Name: status.Created}, jobtest.Failed)
				m.comesTo(ReasonBackingOff)
			}
			m.spec.Schedule.ApplyStarted, m.spec.Schedule.Deleting = status.ApplyStarted, true
			if tt.terminating {
				m.must(m.client.CoreV1().Namespaces().Delete(t.Context(), namespace, metav1.DeleteOptions{}))
				m.awaitTermination()
			}
			m.deleteJobs()
			m.must(m.client.CoreV1().Secrets(namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))
			status = m.comesTo(tt.want)
			if status.Gone != (tt.want == ReasonDestroyed) || status.ApplyStarted != tt.started {
				t.Errorf("Gone is %t, and ApplyStarted %t", status.Gone, status.ApplyStarted)
			}
		})
	}
}

// createTimesOut is a client whose creates get no answer.
type createTimesOut struct{ Leases }

func (createTimesOut) Create(context.Context, *coordinationv1.Lease, metav1.CreateOptions) (*coordinationv1.Lease, error) {
	return nil, context.DeadlineExceeded
}

func TestObjectStaysWhileItsNamespaceMayBeDeleted(t *testing.T) {
	m := manage(t)
	m.spec.Schedule = Schedule{Deleting: true, ApplyStarted: true}
	m.launcher.Clients.Leases = createTimesOut{m.launcher.Clients.Leases}
	status, err := m.launcher.Reconcile(t.Context(), m.spec)
	if status.Gone || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Gone is %t, and the error %v", status.Gone, err)
	}
}

func TestDeletedStateWakesItsObject(t *testing.T) {
	m := manage(t)
	m.spec.Schedule.OnDelete = DeletionKeep // so that the state does not name its object
	m.run(naming.Apply, jobtest.Succeeded)
	m.comesTo(ReasonDone)
	m.deleteJobs()
	w := m.watch()
	other := m.sibling("other")
	other.spec.Schedule.Paused = true
	other.comesTo(ReasonPaused)
	m.comesTo(ReasonDone)

	m.must(other.kubelet.WriteState(t.Context(), 1, ""))
	m.must(other.kubelet.WriteState(t.Context(), 2, ""))
	m.must(m.client.CoreV1().Secrets(m.object.id.Namespace).Delete(t.Context(), naming.StateSecret(naming.Suffix(m.object.id), 0), metav1.DeleteOptions{}))
	select {
	case woken := <-w.woken:
		if woken != m.object.id.Name {
			t.Errorf("a save has woken %s", woken)
		}
	case <-time.After(time.Minute):
		t.Fatal("nobody is woken")
	}
	m.comesTo(string(state.Lost))
	m.shows(ConditionReady, "False StateLost")
}

func TestInputsChangeDuringADriftCheck(t *testing.T) {
	m := applied(t)
	m.spec.Schedule, m.ahead = Schedule{DriftEvery: time.Hour}.For(&metav1.ObjectMeta{Generation: 1}), 2*time.Hour
	m.starts(naming.Drift)
	m.ahead = 0
	m.comesTo(ReasonRunning)
	m.shows(ConditionReady, "True Applied")

	m.inputs("b")
	m.spec.Schedule = m.spec.Schedule.For(&metav1.ObjectMeta{Generation: 2})
	m.comesTo(ReasonRunning)
	m.shows(ConditionReady, "False JobRunning: the inputs have changed")
	for kind, want := range map[string]int64{ConditionReady: 2, ConditionDrifted: 1} {
		if got := meta.FindStatusCondition(m.conditions, kind).ObservedGeneration; got != want {
			t.Errorf("%s has the generation %d, want %d", kind, got, want)
		}
	}
}

func TestStateReadableIsTheLastCondition(t *testing.T) {
	m := applied(t)
	m.shows(state.ConditionType, "True StateRead")
	m.must(m.kubelet.Lock(t.Context(), "1", "alice@laptop"))
	all := m.comesTo(ReasonDone).Conditions
	m.shows(state.ConditionType, "False StateLocked: alice@laptop")
	if all[0].Type != ConditionReady || all[len(all)-1].Type != state.ConditionType {
		t.Errorf("the conditions are %v", all)
	}
}
