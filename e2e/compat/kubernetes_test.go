//go:build integration

package compat

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestKubernetesStore(t *testing.T) {
	s := unpack(t, "store-kubernetes.tar.gz")
	s.load("states")
	s.wantStore("kubernetes://states/team")
}

// TestNamespace has today's launcher take over from the released one.
func TestNamespace(t *testing.T) {
	s := unpack(t, "namespace.tar.gz")
	client, stored := s.load("infra")
	s.wantAnswers() // states, backups and the rescue set
	launcher := &launch.Launcher{Clients: launch.NewClients(client, "infra")}

	t.Run("an applied object is left alone", func(t *testing.T) {
		runs := cluster(t, "applied").pass(t, launcher, launch.Idle).Runs
		if len(runs) != 1 || !runs[0].Booked {
			t.Fatalf("runs = %+v, want one that is booked", runs)
		}
		outcome, err := json.Marshal(runs[0].Outcome)
		check(t, err)
		wantFields(t, "outcome", stored.Jobs[0].Annotations["captf.io/outcome"], string(outcome))
	})

	t.Run("a rescued state waits for its restore", func(t *testing.T) {
		o := cluster(t, "rescued")
		last := o.pass(t, launcher, launch.Refuse).Last(o.desired)
		if last == nil || last.Outcome.Verdict != launch.StateUnsaved {
			t.Fatalf("last run = %+v, want one that could not save its state", last)
		}
		set := strings.TrimPrefix(last.Outcome.Result.State.Where, "Secret infra/")
		o.desired = launch.Desired{Op: naming.Restore, Restore: launch.Restore{Set: set}}
		o.pass(t, launcher, launch.Start)
	})

	t.Run("a running Job keeps its leases until it is booked", func(t *testing.T) {
		o := cluster(t, "running")
		machine := o
		machine.id.Kind = naming.Machine
		then := *launcher // leases run out, so ask at the time of the recording
		then.Now = func() time.Time { return stored.Jobs[0].CreationTimestamp.Add(10 * time.Minute) }
		machine.pass(t, &then, launch.Wait)

		job := o.pass(t, launcher, launch.Follow).Decision.Run.Name
		check(t, jobtest.Kubelet{Client: client, Object: o.id}.Run(t.Context(), job, jobtest.Succeeded))
		o.pass(t, launcher, launch.Book)
		o.pass(t, launcher, launch.Idle)
		for _, name := range naming.Leases(o.id) {
			if _, err := client.CoordinationV1().Leases("infra").Get(t.Context(), name, metav1.GetOptions{}); !apierrors.IsNotFound(err) {
				t.Errorf("get Lease %s: %v, want it gone", name, err)
			}
		}
	})
}

// load creates the fixture's objects. Their names are derived from that of the namespace, so it is fixed.
func (s *shell) load(namespace string) (kubernetes.Interface, contents) {
	server := kubetest.Shared(s.t)
	s.namespace(server, namespace)
	return server.Clientset(), s.create(server, namespace)
}
