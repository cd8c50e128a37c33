//go:build integration

package launch

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

func TestDeletionLeavesTheObjectsOfARenamedStack(t *testing.T) {
	m := applied(t)
	secrets := m.launcher.Clients.Secrets
	own, err := secrets.Get(t.Context(), m.stateName(), metav1.GetOptions{})
	m.must(err)
	sum := m.comesTo(ReasonDone).State
	own.Data[state.DataKey] = statetest.Gzip([]byte(`{"version": 4, "serial": 9, "lineage": "` + sum.Lineage + `",
		"resources": [{"mode": "managed", "type": "a", "name": "b", "instances": [{"attributes": {"id": "1"}}]}]}`))
	_, err = secrets.Update(t.Context(), own, metav1.UpdateOptions{})
	m.must(err)
	renamed := &corev1.Secret{Data: own.Data,
		Name: naming.StateSecret("new", 0), Labels: naming.BackendSelector("new", map[string]string{naming.LabelManaged: "true"})}
	_, err = secrets.Create(t.Context(), renamed, metav1.CreateOptions{})
	m.must(err)

	m.spec.Schedule.Deleting = true
	if held := m.comesTo(ReasonSharedObjects); held.Gone || !strings.Contains(held.Decision.Message, "policy Keep") {
		t.Errorf("the status is %+v", held)
	}
	m.must(secrets.Delete(t.Context(), renamed.Name, metav1.DeleteOptions{}))
	m.starts(naming.Destroy)
}

func TestControllerWarnsOfAForgottenName(t *testing.T) {
	m := applied(t)
	m.collectState()
	m.deleteJobs()
	for _, name := range m.secrets(naming.LabelBackup) {
		patch := `{"metadata":{"annotations":{"` + copies.Forgotten + `":"true","` + copies.ForgottenAt + `":"2100-01-01T00:00:00Z"}}}`
		_, err := m.launcher.Clients.Secrets.Patch(t.Context(), name, types.MergePatchType, []byte(patch), metav1.PatchOptions{})
		m.must(err)
	}
	m.spec.Owner.UID, m.object.uid, m.spec.Schedule = "another", "another", Schedule{}
	m.starts(naming.Apply)
	if got := m.events(); got[string(eventPreflight)] != 1 {
		t.Errorf("the events are %v", got)
	}
}
