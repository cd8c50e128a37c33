package stacklock

import (
	"context"
	"fmt"
	"strings"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// byName has objects of one kind. Like client-go, it refuses a name that cannot be part of a path.
type byName[T any] map[string]*T

func (all byName[T]) Get(_ context.Context, name string, _ metav1.GetOptions) (*T, error) {
	switch {
	case strings.Contains(name, "/"):
		return nil, fmt.Errorf("invalid resource name %q", name)
	case all[name] == nil:
		return nil, apierrors.NewNotFound(corev1.Resource("objects"), name)
	}
	return all[name], nil
}

func TestLockOfABareState(t *testing.T) {
	for _, row := range []struct {
		host, recorded string
		phase          corev1.PodPhase // empty if the pod is gone
		want           lock.Verdict
	}{
		{"pod", "pod", corev1.PodRunning, lock.Alive},
		{"pod", "", corev1.PodRunning, lock.Alive},
		{"pod", "", corev1.PodUnknown, lock.Alive},
		{"pod", "pod", corev1.PodFailed, lock.Stale},
		{"pod", "pod", "", lock.Stale},
		{"pod", "", corev1.PodFailed, lock.Foreign},
		{"pod", "other", "", lock.Foreign},
		{"ci/7", "", "", lock.Foreign},
	} {
		info := map[string]string{lock.InfoAnnotation: fmt.Sprintf(`{"ID": "id", "Who": "me@%s"}`, row.host)}
		leases := byName[coordinationv1.Lease]{
			naming.LockLease("s"): {ObjectMeta: metav1.ObjectMeta{Annotations: info}, Spec: coordinationv1.LeaseSpec{HolderIdentity: new("id")}},
			podlease.Name("s"):    {ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"captf.io/earlier-pods": row.recorded}}},
		}
		pods := byName[corev1.Pod]{}
		if row.phase != "" {
			pods[row.host] = &corev1.Pod{Status: corev1.PodStatus{Phase: row.phase}}
		}
		if found, err := (Checker{Leases: leases, Pods: pods}).CheckBare(t.Context(), "s"); err != nil || found.Verdict != row.want {
			t.Errorf("%+v: the verdict is %s, error %v", row, found.Verdict, err)
		}
	}
}
