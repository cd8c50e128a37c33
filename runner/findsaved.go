package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// How long reading the state back may take. Once a stop is requested, it is a share of the
// remaining stop budget.
const (
	pullTime  = 15 * time.Second
	pullShare = 0.4
)

// findSaved finds out which completed changes are in a saved state, after a step that did not reach
// its own end. That is the state that was rescued, or else the one in the backend. If a resource
// was created but is in neither, the state of this run is lost: the next run would create the
// resource again.
func (r *run) findSaved(ctx context.Context, s step, output *runtime.Output, safe []byte) {
	if !slices.ContainsFunc(output.Changes, completed) || safe == nil && r.report.State != nil {
		return
	}
	r.report.save() // save the list before this takes time
	if safe == nil {
		safe = r.pullState(ctx)
	}
	left := unproven(output.Changes, plannedActions(s, output), safe)
	r.report.setUnsaved(listUnsaved(left, len(left)))
	if r.report.State == nil && slices.ContainsFunc(left, made) {
		r.report.update(func(res *result.Result) { res.State = &result.State{Saved: result.SavedLost} })
	}
}

// completed reports whether the change succeeded.
func completed(c runtime.Started) bool { return c.Ended && !c.Failed }

// made reports whether the change created something.
func made(c runtime.Started) bool { return completed(c) && c.Action == plan.Create }

// pullState returns the state in the backend, or nil if it cannot be read.
func (r *run) pullState(ctx context.Context) []byte {
	ctx, cancel := r.within(ctx, pullTime, pullShare)
	defer cancel()
	if err := r.cluster.check(ctx, r.child.left); err != nil {
		r.log.Warn("the state is not read back", "error", err)
		return nil
	}
	state, exit, err := r.rt.PullState(ctx)
	r.report.record("state-pull", exit, 1)
	if err != nil {
		r.log.Warn("the state could not be read back", "error", err)
	}
	return state
}

// plannedActions returns the planned action for each address, according to the step or the plan
// that it applied. If there are different ones for an address, it returns "".
func plannedActions(s step, output *runtime.Output) map[string]string {
	actions := map[string]string{}
	add := func(address, action string) {
		if before, ok := actions[address]; ok && before != action {
			action = ""
		}
		actions[address] = action
	}
	for _, c := range s.planned {
		add(c.Address, c.Action)
	}
	for _, c := range output.Planned {
		add(c.Resource.Addr, c.Action)
	}
	return actions
}

// unproven returns the changes that the state does not prove to be saved. A created resource is
// proven if the state has its ID, and a deletion if the state no longer has the ID. An update is
// never proven. Without a state nothing is.
func unproven(changes []runtime.Started, planned map[string]string, state []byte) []runtime.Started {
	stored, ok := readInstances(state)
	if !ok {
		return changes
	}
	return slices.DeleteFunc(slices.Clone(changes), func(c runtime.Started) bool {
		switch {
		case !completed(c):
			return false
		case c.Action == plan.Delete:
			return !slices.ContainsFunc(stored[c.Address], func(i instance) bool { return c.ID == "" || i.is(c.ID) })
		case c.Action == plan.Create && isNew(c, changes, planned[c.Address]):
			return slices.ContainsFunc(stored[c.Address], func(i instance) bool { return !i.deposed && i.is(c.ID) })
		}
		return false
	})
}

// isNew reports whether no earlier state can have had the ID of a created resource. If the resource
// was replaced, the old one may have had the same ID.
func isNew(made runtime.Started, changes []runtime.Started, planned string) bool {
	if planned == plan.Create {
		return true
	}
	old := slices.IndexFunc(changes, func(c runtime.Started) bool { return c.Address == made.Address && c.Action == plan.Delete })
	return old >= 0 && changes[old].ID != "" && changes[old].ID != made.ID
}

// instance is an object in a state.
type instance struct {
	deposed  bool
	id, name string
}

// is reports whether a runtime would identify the object by this ID.
func (i instance) is(id string) bool { return id != "" && cmp.Or(i.id, i.name) == id }

// readInstances returns the managed resources of a state by address. It returns false if the
// document is not a state.
func readInstances(state []byte) (found map[string][]instance, ok bool) {
	var doc struct {
		Version   int
		Resources []struct {
			Module, Mode, Type, Name string
			Instances                []struct {
				IndexKey   json.RawMessage `json:"index_key"`
				Deposed    string
				Attributes struct{ ID, Name any }
			}
		}
	}
	if json.Unmarshal(state, &doc) != nil || doc.Version != 4 {
		return nil, false
	}
	found = map[string][]instance{}
	for _, r := range doc.Resources {
		if r.Mode != "managed" {
			continue
		}
		address := strings.TrimPrefix(r.Module+"."+r.Type+"."+r.Name, ".")
		for _, i := range r.Instances {
			id, _ := i.Attributes.ID.(string)
			name, _ := i.Attributes.Name.(string)
			key := address + indexKey(i.IndexKey)
			found[key] = append(found[key], instance{deposed: i.Deposed != "", id: id, name: name})
		}
	}
	return found, true
}

// indexKey returns the key of an instance as it appears in addresses.
func indexKey(key json.RawMessage) string {
	if len(key) == 0 || string(key) == "null" {
		return ""
	}
	var text string
	if json.Unmarshal(key, &text) == nil {
		return "[" + strings.NewReplacer("${", "$${", "%{", "%%{").Replace(strconv.Quote(text)) + "]"
	}
	return "[" + string(key) + "]"
}
