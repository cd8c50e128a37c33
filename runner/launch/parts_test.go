//go:build integration

package launch

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// mounts checks the files that the pod of a Job would see.
func (m *managed) mounts(job *batchv1.Job, want map[string][]byte) {
	m.Helper()
	got := map[string][]byte{}
	owner := job.UID
	for i, source := range job.Spec.Template.Spec.Volumes[2].Projected.Sources {
		secret, err := m.launcher.Clients.Secrets.Get(m.Context(), source.Secret.Name, metav1.GetOptions{})
		m.must(err)
		maps.Copy(got, secret.Data)
		if len(secret.OwnerReferences) != 1 || !ownedBy(secret, owner) {
			m.Errorf("%s would outlive its Job", secret.Name)
		}
		if i == 0 {
			owner = secret.UID
		}
	}
	if !maps.EqualFunc(got, want, bytes.Equal) {
		m.Errorf("the pod gets %d files, not the %d of its root", len(got), len(want))
	}
}

// mixParts checks that no destroy starts while a part of the applied root is from another apply.
func (m *managed) mixParts() {
	secrets := m.launcher.Clients.Secrets
	part, err := secrets.Get(m.Context(), naming.Part(naming.AppliedSecret(naming.Suffix(m.object.id)), 1), metav1.GetOptions{})
	m.must(err)
	mixed := part.DeepCopy()
	mixed.Annotations["captf.io/copy-of"], part.ResourceVersion = "another", ""
	_, err = secrets.Update(m.Context(), mixed, metav1.UpdateOptions{})
	m.must(err)
	if s, err := m.launcher.Reconcile(m.Context(), m.spec); err == nil || s.Created != "" {
		m.Errorf("created %q, error %v", s.Created, err)
	}
	_, err = secrets.Update(m.Context(), part, metav1.UpdateOptions{})
	m.must(err)
}

// A root in several Secrets is applied, kept for the destroy, and then leaves nothing behind.
func TestRootInParts(t *testing.T) {
	m := manage(t)
	m.spec.Template.Root = "root.tar.gz//envs/prod"
	for _, parts := range []int{4, 2} {
		m.spec.Files = map[string][]byte{}
		for part := range parts {
			m.spec.Files[naming.Part("root.tar.gz", part)] = bytes.Repeat([]byte{byte(parts + part)}, 600<<10)
		}
		job := m.starts(naming.Apply)
		m.mounts(job, m.spec.Files)
		m.end(job, jobtest.Succeeded)
		m.comesTo(ReasonDone)
	}
	applied := m.spec.Files
	m.inputs("other")
	m.spec.Template.Root, m.spec.Schedule.Deleting, m.kubelet.Resources = "", true, 0
	m.mixParts()
	job := m.starts(naming.Destroy)
	m.mounts(job, applied)
	if args := job.Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--root=/captf/config/root.tar.gz//envs/prod") {
		t.Errorf("the destroy runs %q", args)
	}
	m.end(job, jobtest.Succeeded)
	m.comesTo(ReasonDestroyed)
	left, err := m.launcher.Clients.Secrets.List(t.Context(), metav1.ListOptions{})
	m.must(err)
	for _, secret := range left.Items {
		if secret.Data[state.DataKey] == nil && secret.Labels[history.Label] == "" {
			t.Errorf("%s is left", secret.Name)
		}
	}
}

func TestUploadIsWrittenOnce(t *testing.T) {
	m := manage(t)
	const size = 100 << 10
	m.spec.Files = map[string][]byte{"main.tf": make([]byte, size)}
	writes, err := m.client.CoreV1().Secrets(m.object.id.Namespace).Watch(t.Context(), metav1.ListOptions{ResourceVersion: "0"})
	m.must(err)
	defer writes.Stop()
	job := m.starts(naming.Apply)
	m.put(corev1.Secret{Name: "last"})
	written := 0
	for event := range writes.ResultChan() {
		secret := event.Object.(*corev1.Secret)
		if secret.Name == "last" {
			break
		}
		written += len(secret.Data["main.tf"])
	}
	if written != size {
		t.Errorf("%d bytes were written for a root of %d", written, size)
	}
	m.end(job, jobtest.Failed)
	m.comesTo(ReasonBackingOff)
	m.mounts(job, m.spec.Files) // for captf debug
}
