package compat

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestRecordAdopting leaves a Workspace with spec.adoptByName, as the released CRD stores it.
func TestRecordAdopting(t *testing.T) {
	f := newFleet(newShell(t), kubetest.Shared(t))
	w := decode[unstructured.Unstructured](t, []byte(`{"apiVersion": "example.captf.io/v1alpha1", "kind": "Workspace",
		"metadata": {"name": "adopting"}, "spec": {"image": "first", "adoptByName": true}}`))
	stored, err := f.workspaces.Create(t.Context(), &w, metav1.CreateOptions{})
	check(t, err)
	f.write("workspaces.json", encode(t, []any{stored}))
	f.dump("fleet")
	f.ask()
	f.pack("adopting.tar.gz", "objects.json", "workspaces.json")
}
