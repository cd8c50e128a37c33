package forget

import (
	"strings"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/chunks"
)

func TestOwnerWithALongNameKeepsItsState(t *testing.T) {
	name := strings.Repeat("w", 70)
	label, _ := naming.LabelValue(name)
	owned := metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{APIVersion: "x.io/v1", Kind: string(naming.Machine), Name: name}}}
	for what, p := range map[string]Present{
		"the state": {State: &chunks.Set{Found: []corev1.Secret{{ObjectMeta: owned}}}},
		"a Lease":   {State: &chunks.Set{}, leases: []coordinationv1.Lease{{ObjectMeta: owned}}},
		"a Job":     {State: &chunks.Set{}, jobOwners: owned.OwnerReferences},
	} {
		for origin, want := range map[string]bool{"here": true, "elsewhere": false} {
			r := Request{
				Object: naming.Object{Kind: naming.Machine, Namespace: "here", Name: label},
				Suffix: naming.Suffix(naming.Object{Kind: naming.Machine, Namespace: origin, Name: name})}
			err := r.refusal(p)
			if isOwned := err != nil && strings.Contains(err.Error(), name+" owns"); isOwned != want {
				t.Errorf("an owner of %s, with a state from %s: %v", what, origin, err)
			}
		}
	}
}
