package chunks

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// plan says what the metadata of each chunk should be.
type plan struct {
	suffix   string
	base     string
	selector map[string]string
	want     Adoption
}

// newPlan returns an error if the owner is incomplete, or if labels have other values.
func newPlan(set *Set, want Adoption) (plan, error) {
	if o := want.Owner; o.APIVersion == "" || o.Kind == "" || o.Name == "" || o.UID == "" {
		return plan{}, fmt.Errorf("the owner %+v is incomplete", o)
	}
	if _, err := schema.ParseGroupVersion(want.Owner.APIVersion); err != nil {
		return plan{}, fmt.Errorf("the owner's apiVersion: %w", err)
	}
	selector, err := set.selector()
	if err != nil {
		return plan{}, err
	}
	suffix := naming.Suffix(set.Object)
	p := plan{suffix: suffix, base: naming.StateSecret(suffix, 0), selector: selector, want: want}
	return p, set.checkValues()
}

// patch returns the merge patch that makes meta what it should be, or nil if nothing has to change.
// The patch contains the resource version, so that the server rejects it if the object has changed
// since it was read.
func (p plan) patch(meta *metav1.ObjectMeta, hash string) ([]byte, error) {
	change := map[string]any{}
	if owners, ok := p.owners(meta.OwnerReferences); ok {
		change["ownerReferences"] = owners
	}
	if labels := p.labels(meta.Labels); len(labels) > 0 {
		change["labels"] = labels
	}
	if hash != "" && meta.Annotations[state.AnnotationInputsHash] != hash {
		change["annotations"] = map[string]string{state.AnnotationInputsHash: hash}
	}
	if len(change) == 0 {
		return nil, nil
	}
	change["resourceVersion"] = meta.ResourceVersion
	return json.Marshal(map[string]any{"metadata": change})
}

// owners returns the owner references with the object's own added, and whether that is a change. It removes references
// to the object that have an old UID or are controller references, and keeps those to other owners. With
// [Adoption.Disown], it removes every reference to the object, and adds none.
func (p plan) owners(have []metav1.OwnerReference) ([]metav1.OwnerReference, bool) {
	o := p.want.Owner
	own := metav1.OwnerReference{APIVersion: o.APIVersion, Kind: o.Kind, Name: o.Name, UID: o.UID}
	others := slices.DeleteFunc(slices.Clone(have), func(r metav1.OwnerReference) bool { return r.UID == o.UID || p.sameObject(r) })
	if p.want.Disown {
		return others, len(others) < len(have)
	}
	if len(others) == len(have)-1 && slices.Contains(have, own) {
		return nil, false
	}
	return append(others, own), true
}

// sameObject reports whether r refers to the object, whatever API version and UID it has.
func (p plan) sameObject(r metav1.OwnerReference) bool {
	theirs, err := schema.ParseGroupVersion(r.APIVersion)
	ours, _ := schema.ParseGroupVersion(p.want.Owner.APIVersion)
	return err == nil && theirs.Group == ours.Group && r.Kind == p.want.Owner.Kind && r.Name == p.want.Owner.Name
}

// labels returns the labels that are missing.
func (p plan) labels(have map[string]string) map[string]string {
	set := maps.Clone(p.selector)
	maps.DeleteFunc(set, func(key, _ string) bool {
		_, ok := have[key]
		return ok
	})
	return set
}
