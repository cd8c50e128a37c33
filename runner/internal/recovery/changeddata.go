package recovery

import (
	"regexp"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
)

// A search goes by the values that a plan shows now. If one of them comes from a data source that has changed since the
// kill, the object may have another name, and finding nothing proves nothing.

// changedData returns the attributes that differ between two states, for each data source without its keys. A data source
// that the first state lacks is left out, since every kill before the first save would otherwise need a person.
func changedData(saved, now []byte) map[string][]string {
	isData := func(at string) bool { return address.Type(at) == "data" }
	before, _ := object.ReadState(saved, isData) // a missing state has none
	after, _ := object.ReadState(now, isData)
	old, changed := map[string]object.Attributes{}, map[string][]string{}
	for _, s := range before {
		old[s.Address] = s.Attributes
	}
	for _, s := range after {
		if was, isSaved := old[s.Address]; isSaved {
			source := address.WithoutKeys(s.Address)
			changed[source] = append(changed[source], was.ArgumentsThatDiffer(s.Attributes)...)
		}
	}
	return changed
}

// changedSource returns a data source whose change may have altered the planned values of a create, or "". Many return a
// new token or session in each run, so only an attribute counts that the root refers to.
func (r *Recovery) changedSource(a *attempt) string {
	w := &r.worklist
	for _, source := range a.parents {
		isUsed := func(attribute string) bool { return r.Root.Mentions(referenceTo(source, attribute)) }
		leadsToSource := func(reference string) bool {
			return reference == address.InModule(source) || w.graph.Carries(a.address, reference, source)
		}
		if len(w.changedData[source]) > 0 && a.planned.RefersTo(leadsToSource) && slices.ContainsFunc(w.changedData[source], isUsed) {
			return source
		}
	}
	return ""
}

// referenceTo matches a reference to an attribute of the resource or data source at an address.
func referenceTo(at, attribute string) *regexp.Regexp {
	resource := address.InModule(address.WithoutKeys(at))
	return regexp.MustCompile(`\b` + regexp.QuoteMeta(resource) + `(\[[^\]]*\])?\.` + regexp.QuoteMeta(attribute) + `\b`)
}
