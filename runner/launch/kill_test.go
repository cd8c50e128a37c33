//go:build integration

package launch

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// maxPasses is more than a whole run needs.
const maxPasses = 100

// A launcher is killed before each of its requests, and after each write before it gets the
// response. Another one continues, and the result is always the same: one Job, booked once, with
// everything around it done once. The Job inherits a stale lock, so that the event about it must
// not get lost either. With -short, only every third request is tried.
func TestKilledBetweenAnyTwoRequests(t *testing.T) {
	namespace := kubetest.Shared(t).Namespace(t)
	calls := killAfter(t, namespace, 1<<20, false) // it lives longer than the run
	t.Logf("a run takes %d requests", len(calls))
	for n, call := range tools.Thin(calls) {
		for _, mute := range []bool{false, true} {
			if mute && strings.HasPrefix(call, "GET ") {
				continue // for a read, a lost response is the same as no request
			}
			t.Run(fmt.Sprintf("%d %s mute=%v", n, strings.Fields(call)[0], mute), func(t *testing.T) {
				t.Parallel()
				lives := n
				if mute {
					lives++
				}
				killAfter(t, namespace, lives, mute)
			})
		}
	}
}

// killAfter kills one launcher after this many requests and lets another one finish. It returns the
// requests of the first.
func killAfter(t *testing.T, namespace string, lives int, mute bool) []string {
	t.Helper()
	client := kubetest.Shared(t).Clientset()
	f := newFixture(t, client, namespace, fmt.Sprintf("w-%d-%v", lives, mute))
	f.leaveStaleLock()
	m, dying := newMortal(t, lives, mute)
	booked := f.live(&Launcher{Clients: NewClients(dying, namespace)}, m)
	booked += f.live(&Launcher{Clients: NewClients(client, namespace)}, nil)
	f.wantOneRun(mute, booked)
	f.wantHistory("apply Succeeded")
	if t.Failed() {
		t.Logf("killed after %v", m.Calls())
	}
	return m.Calls()
}

// leaveStaleLock makes the lock look as if a pod of an earlier Job had left it. No other trace of
// that Job exists.
func (f *fixture) leaveStaleLock() {
	f.Helper()
	if err := f.kubelet.WriteState(f.Context(), 1, ""); err != nil {
		f.Fatal(err)
	}
	f.own()
	name, err := naming.JobName(f.object.id, naming.Apply, 1, "h2:0", "")
	if err != nil {
		f.Fatal(err)
	}
	if err := f.kubelet.Lock(f.Context(), "id-1", "root@"+name+"-abcde"); err != nil {
		f.Fatal(err)
	}
}

// own makes the object the owner of its state.
func (f *fixture) own() {
	f.Helper()
	secrets := f.client.CoreV1().Secrets(f.object.id.Namespace)
	base, err := secrets.Get(f.Context(), naming.StateSecret(naming.Suffix(f.object.id), 0), metav1.GetOptions{})
	if err != nil {
		f.Fatal(err)
	}
	ref := f.object.Reference()
	base.OwnerReferences = []metav1.OwnerReference{{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, UID: ref.UID}}
	if _, err := secrets.Update(f.Context(), base, metav1.UpdateOptions{}); err != nil {
		f.Fatal(err)
	}
}

// live runs passes until nothing is due or the launcher is dead, and simulates the kubelet. It
// returns how many runs the launcher reported as booked.
func (f *fixture) live(l *Launcher, m *kubetest.Mortal) (booked int) {
	f.Helper()
	for range maxPasses {
		r, err := l.Pass(f.Context(), f.object)
		booked += len(r.Booked)
		switch {
		case m != nil && m.Dead():
			return booked
		case err != nil:
			f.Errorf("pass: %v", err)
			return booked
		case r.Decision.Action == Idle:
			return booked
		}
		f.endJobs()
	}
	f.Error("the passes come to no end")
	return booked
}

// endJobs ends all unfinished Jobs.
func (f *fixture) endJobs() {
	f.Helper()
	done := jobtest.Succeeded
	done.Serial = 2
	for _, r := range f.jobs() {
		if r.Finished {
			continue
		}
		if err := f.kubelet.Run(f.Context(), r.Name, done); err != nil {
			f.Error(err)
		}
	}
}

// wantOneRun checks the result, no matter which launcher died and when. If a launcher never got the
// response to its last request, it cannot report that it booked the run, but the Job shows it.
func (f *fixture) wantOneRun(mute bool, booked int) {
	f.Helper()
	if booked > 1 || booked == 0 && !mute {
		f.Errorf("%d launchers say that they booked the run, want 1", booked)
	}
	runs := f.jobs()
	if len(runs) != 1 || !runs[0].Booked || runs[0].verdict() != Succeeded || runs[0].ForceUnlock != "id-1" {
		f.Errorf("runs: %+v", runs)
	}
	events := f.events()
	events["StateBackedUp"] = max(events["StateBackedUp"], 2) // a dead launcher may have lost one
	if diff := cmp.Diff(map[string]int{"JobSucceeded": 1, "ForceUnlocked": 1, "StateBackedUp": 2}, events); diff != "" {
		f.Errorf("events (-want +got)\n%s", diff)
	}
	owner := naming.LabelOwnerName + "=" + f.object.id.Name
	if got := f.secrets(owner + "," + LabelConfig); len(got) > 0 {
		f.Errorf("config secrets are left: %v", got)
	}
	if got := f.secrets(owner + "," + naming.LabelBackup); len(got) != 2 { // one from before the apply, one from after it
		f.Errorf("backups %v, want 2", got)
	}
	if got := f.leases(owner + ",captf.io/lease"); len(got) > 0 {
		f.Errorf("leases are left: %v", got)
	}
	f.wantAdopted()
}

func (f *fixture) wantAdopted() {
	f.Helper()
	base, err := f.client.CoreV1().Secrets(f.object.id.Namespace).Get(f.Context(), naming.StateSecret(naming.Suffix(f.object.id), 0), metav1.GetOptions{})
	if err != nil {
		f.Fatal(err)
	}
	if len(base.OwnerReferences) != 1 || base.OwnerReferences[0].UID != f.object.uid || base.Annotations["captf.io/inputs-hash"] != "h2:1" {
		f.Errorf("the state has owners %v, annotations %v", base.OwnerReferences, base.Annotations)
	}
}
