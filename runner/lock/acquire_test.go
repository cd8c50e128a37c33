//go:build integration

package lock_test

import (
	"errors"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lock"
)

func TestAcquire(t *testing.T) {
	server := kubetest.Shared(t)
	leases := server.Clientset().CoordinationV1().Leases(server.Namespace(t))
	for _, step := range []struct {
		id, stale, holder string
		err               error
	}{
		{"a", "", "a", nil},
		{"a", "", "a", nil},
		{"b", "", "a", lock.ErrHeld},
		{"b", "a", "b", nil},
		{"c", "a", "b", lock.ErrHeld},
	} {
		claim := lock.Claim{Name: "lock", Info: lock.Info{ID: step.id, Who: "me@pod"}, Stale: step.stale}
		if err := lock.Acquire(t.Context(), leases, claim); !errors.Is(err, step.err) {
			t.Errorf("%+v: %v", step, err)
		}
		lease, err := leases.Get(t.Context(), claim.Name, metav1.GetOptions{})
		if l := lock.FromLease(lease); err != nil || l.Holder != step.holder || l.Info.Host() != "pod" {
			t.Errorf("%+v: the lock is %+v, %v", step, l, err)
		}
	}
}
