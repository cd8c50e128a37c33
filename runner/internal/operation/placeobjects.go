package operation

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// mayHaveManyObjects is false if the state has too few real objects for their loss to mean anything. Reading the state
// costs much less than a plan.
func (o *Operation) mayHaveManyObjects(ctx context.Context) bool {
	defer o.Dir.TrustProviders()()
	state, err := o.Recovery.Pull(ctx)
	return err != nil || len(realObjects(state.Bytes)) >= placement.MinLost // the plan then reports the cause of an error
}

// realObjects returns the current objects of a state that exist outside it.
func realObjects(state []byte) []tfstate.Object {
	all, _ := tfstate.Objects(state) // there may be no state yet
	return slices.DeleteFunc(all, func(o tfstate.Object) bool { return o.Data || o.Deposed != "" || isLogical(o.Address) })
}

// refreshedObjects returns the real objects of the state, with what the plan in this file has found of each.
func (o *Operation) refreshedObjects(ctx context.Context, file string) (objects []placement.Object, err error) {
	found := map[string]json.RawMessage{}
	stored, refreshed, err := runtime.PlannedStates(file)
	switch {
	case errors.Is(err, runtime.ErrOpaquePlan):
		stored, found, err = o.decryptRefresh(ctx, file)
	case err != nil:
		err = failure.Workdir(err)
	}
	if err != nil {
		return nil, err
	}
	for _, object := range realObjects(refreshed) {
		found[object.Address] = object.Attributes
	}
	for _, object := range realObjects(stored) {
		objects = append(objects, placement.Object{
			Address: object.Address, Configuration: object.Provider, Dependencies: object.Dependencies(),
			Stored: object.Attributes, Found: found[object.Address], Skipped: len(o.Steps.Args.Targets) > 0 && !o.place.read[object.Address],
		})
	}
	return objects, nil
}

// decryptRefresh asks the runtime for the stored state, and for the attributes that an encrypted plan has found. Those
// are by the addresses in that state.
func (o *Operation) decryptRefresh(ctx context.Context, file string) (stored []byte, found map[string]json.RawMessage, err error) {
	state, err := o.Recovery.Pull(ctx)
	if err != nil || len(realObjects(state.Bytes)) == 0 {
		return nil, nil, err
	}
	document := planjson.Beside(file)
	defer planjson.Clear(document) // it has every input, including secrets
	shown, err := o.Runtime.Show(ctx, file, document)
	if err != nil {
		return nil, nil, err
	}
	found = map[string]json.RawMessage{}
	if shown.PriorState != nil && shown.PriorState.Values != nil {
		addAttributes(found, shown.PriorState.Values.RootModule)
	}
	for _, c := range slices.Concat(shown.ResourceChanges, shown.ResourceDrift) {
		if c.PreviousAddress != "" {
			found[c.PreviousAddress] = found[c.Address]
		}
	}
	return state.Bytes, found, nil
}

func addAttributes(byAddress map[string]json.RawMessage, module *tfjson.StateModule) {
	if module == nil {
		return
	}
	for _, r := range module.Resources {
		if r.DeposedKey == "" {
			byAddress[r.Address], _ = json.Marshal(r.AttributeValues) // cannot fail for what was read as JSON
		}
	}
	for _, child := range module.ChildModules {
		addAttributes(byAddress, child)
	}
}
