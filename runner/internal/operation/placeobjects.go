package operation

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// mayHaveManyObjects is false if the state has too few real objects for their loss to mean anything. Reading the state
// costs much less than a plan.
func (p *placeCheck) mayHaveManyObjects(ctx context.Context) bool {
	if secrets, inSecrets := p.Backend.(backend.Secrets); inSecrets && p.Op == naming.Apply {
		if managed := secrets.Managed(); managed.Complete && len(managed.Addresses) == 0 { // skip the pull for a new stack
			return false
		}
	}
	defer p.Dir.TrustProviders()()
	state, err := p.Recovery.Pull(ctx)
	return err != nil || len(realObjects(state.Bytes)) >= placement.MinLost // the plan then reports the cause of an error
}

// realObjects returns the current objects of a state that exist outside it.
func realObjects(state []byte) []tfstate.Object {
	all, _ := tfstate.Objects(state) // there may be no state yet
	return slices.DeleteFunc(all, func(o tfstate.Object) bool { return o.Data || o.Deposed != "" || isLogical(o.Address) })
}

// refreshedObjects returns the real objects of the state, with what a plan has found of each.
func (p *placeCheck) refreshedObjects(ctx context.Context, made *madePlan) (objects []placement.Object, err error) {
	found := map[string]json.RawMessage{}
	stored, refreshed, err := runtime.PlannedStates(made.file)
	switch {
	case errors.Is(err, runtime.ErrOpaquePlan):
		stored, found, err = p.decryptRefresh(ctx, made)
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
			Stored: object.Attributes, Found: found[object.Address], Skipped: len(p.Steps.Args.Targets) > 0 && !p.read[object.Address],
		})
	}
	return objects, nil
}

// decryptRefresh asks the runtime for the stored state, and for the attributes that an encrypted plan has found. Those
// are by the addresses in that state.
func (p *placeCheck) decryptRefresh(ctx context.Context, made *madePlan) (stored []byte, found map[string]json.RawMessage, err error) {
	state, err := p.Recovery.Pull(ctx)
	if err != nil || len(realObjects(state.Bytes)) == 0 {
		return nil, nil, err
	}
	shown, err := made.read(ctx)
	if err != nil {
		return nil, nil, err
	}
	found = map[string]json.RawMessage{}
	for _, r := range plan.Prior(shown) {
		if r.DeposedKey == "" {
			found[r.Address], _ = json.Marshal(r.AttributeValues) // cannot fail for what was read as JSON
		}
	}
	for _, c := range slices.Concat(shown.ResourceChanges, shown.ResourceDrift) {
		if c.PreviousAddress != "" {
			found[c.PreviousAddress] = found[c.Address]
		}
	}
	return state.Bytes, found, nil
}
