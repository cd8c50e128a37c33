package recovery

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
)

// The API server records when an object was made, and which programs have written it. For a typed Kubernetes object
// with a fixed name, those two facts can stand in for a receipt. They have to show that a Terraform provider has made
// the object, with the planned values, while the killed run's create was running.
//
// Another Terraform run may have made an identical object in those seconds. So an object that is proven only in this
// way is never replaced ([attempt.whyReplaced]). If it is a namespace, it is no evidence that the killed run has made
// the objects inside it.

// lacksMetadata reports whether a plan has imported a Kubernetes object by its fixed name, and neither a receipt nor a
// new namespace proves that the killed run has made it.
func (a *attempt) lacksMetadata(imported object.Change) bool {
	isFoundByName := imported.Imports && a.inFlight() && a.receipt == nil && a.derived()
	return isFoundByName && provider.IsTypedKubernetes(a.kind()) && a.whyUnproven(imported) != ""
}

// readMetadata reads the creation time and the field managers for each offer of which [attempt.lacksMetadata] is true.
func (r *Recovery) readMetadata(ctx context.Context, finder *search.Search, offers []*attempt, p importPlan) error {
	var imports []*object.Change
	offers = slices.DeleteFunc(slices.Clone(offers), func(a *attempt) bool { return !a.lacksMetadata(p.changes[a.address]) })
	for _, a := range offers {
		imports = append(imports, new(p.changes[a.address]))
	}
	if len(imports) == 0 {
		return nil
	}
	return r.keepingPlan(func() error {
		listed, err := finder.Metadata(ctx, imports)
		for _, a := range offers {
			a.metadata = listed[a.address]
		}
		return err
	})
}

// isProvenByAge reports whether the metadata of an imported object stands in for its receipt.
func (a *attempt) isProvenByAge(imported object.Change) bool {
	return a.may.byAge && a.metadata.ByProvider && !a.entry.Failed && !provider.HidesValues(a.kind(), a.planned.After) &&
		a.whyUnprovenInNamespace(imported) == "" && a.whyNotOfThisRun(a.metadata.Attributes.Created()) == ""
}
