package remainder

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// resource is one resource of a random plan, whose apply has stopped after some of its steps.
type resource struct {
	address  string
	actions  tfjson.Actions
	old, new object // as the approved plan shows them
	made     object // new, once everything is known
	done     int    // how many of the actions have ended
	cutOff   bool   // a stop has cancelled the next action
}

func randomValue(r *rand.Rand, depth int, unknowns bool) value {
	kind := r.IntN(6)
	switch {
	case kind == 0 && unknowns:
		return unknown{}
	case kind == 1 && depth > 0:
		return object{secret + "-key": randomValue(r, depth-1, unknowns), "b": randomValue(r, depth-1, unknowns)}
	case kind == 2 && depth > 0:
		elements := make(list, 1+r.IntN(3))
		for i := range elements {
			elements[i] = randomValue(r, depth-1, unknowns)
		}
		return elements
	case kind == 3:
		return json.Number(strconv.Itoa(r.Int()))
	}
	return fmt.Sprint(secret, r.Int())
}

// mapLeaves returns a copy of v in which f has replaced each leaf, in a fixed order.
func mapLeaves(v value, f func(value) value) value {
	switch v := v.(type) {
	case object:
		members := object{}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			members[name] = mapLeaves(v[name], f)
		}
		return members
	case list:
		elements := make(list, len(v))
		for i := range v {
			elements[i] = mapLeaves(v[i], f)
		}
		return elements
	}
	return f(v)
}

// resolved returns o with this share of its unknown values known.
func resolved(r *rand.Rand, o object, share float64) object {
	return attributes(mapLeaves(o, func(leaf value) value {
		if hasUnknown(leaf) && r.Float64() < share {
			return fmt.Sprint("computed", r.Int())
		}
		return leaf
	}))
}

func randomResource(r *rand.Rand, n int) resource {
	all := []tfjson.Actions{noOp, create, update, remove, replace, swap}
	x := resource{address: fmt.Sprintf("cloud_thing.r%d", n), actions: all[r.IntN(len(all))]}
	x.old = object{"id": x.address, "created_at": "old", "kept": randomValue(r, 2, false), "edited": randomValue(r, 2, false)}
	x.new = with(x.old, "edited", list{secret, randomValue(r, 2, true)})
	if creates(x.actions) {
		x.new["created_at"] = unknown{}
	}
	if x.actions.CreateBeforeDestroy() { // the two objects cannot have one name
		x.new["id"] = unknown{}
	}
	x.made = resolved(r, x.new, 1)
	x.done = r.IntN(len(x.actions) + 1)
	x.cutOff = x.done < len(x.actions) && r.IntN(3) == 0
	return x
}

func (x resource) whole(after object) *tfjson.ResourceChange {
	switch {
	case x.actions.NoOp():
		return changeAt(x.address, noOp, x.old, x.old)
	case x.actions.Create():
		return changeAt(x.address, create, nil, after)
	case x.actions.Delete():
		return changeAt(x.address, remove, x.old, nil)
	}
	return changeAt(x.address, x.actions, x.old, after)
}

func (x resource) steps() (s approval.Steps) {
	stages := map[tfjson.Action]*approval.Stage{"create": &s.Create, "update": &s.Update, "delete": &s.Delete, "no-op": new(approval.Stage)}
	for _, action := range x.actions[:x.done] {
		*stages[action] = approval.Ended
	}
	if x.cutOff {
		*stages[x.actions[x.done]] = approval.Stopped
	}
	return s
}

// rest returns what a runtime plans for the resource after the stop, if it is to get these values.
func (x resource) rest(after object) []*tfjson.ResourceChange {
	finished := changeAt(x.address, noOp, x.made, x.made)
	switch {
	case x.steps().Create == approval.Stopped && !x.actions.CreateBeforeDestroy():
		return changes(because(tfjson.ActionReasonReplaceBecauseTainted, changeAt(x.address, replace, x.made, after)))
	case x.done == 0 || x.actions.NoOp():
		return changes(x.whole(after))
	case x.actions.Delete():
		return nil
	case x.done == len(x.actions):
		return changes(finished)
	case x.actions.DestroyBeforeCreate():
		return changes(changeAt(x.address, create, nil, after))
	}
	return changes(finished, deposed(changeAt(x.address, remove, x.old, nil)))
}

// deviations returns plans for the resource that no approval of the first plan may cover.
func (x resource) deviations(r *rand.Rand) map[string][]*tfjson.ResourceChange {
	all := map[string][]*tfjson.ResourceChange{
		"another resource":       append(x.rest(x.new), changeAt(x.address+"[1]", create, nil, x.new)),
		"another deposed object": append(x.rest(x.new), deposed(changeAt(x.address, remove, with(x.old, "id", "other"), nil))),
		"drift":                  changes(changeAt(x.address, update, x.made, with(x.made, "kept", "drift"))),
		"forgotten":              changes(changeAt(x.address, tfjson.Actions{"forget"}, x.old, nil)),
	}
	if x.actions.NoOp() {
		return all
	}
	if !x.actions.Delete() {
		all["deleted"] = changes(changeAt(x.address, remove, x.old, nil))
		all["left out"] = nil
	}
	if x.done > 0 {
		all["repeated"] = changes(x.whole(x.new))
	}
	if x.done == 0 && !x.actions.Create() {
		successor := x
		successor.old = with(x.old, "created_at", "successor")
		all["a successor"] = changes(successor.whole(x.new))
	}
	steps := x.steps()
	if steps.Create == approval.Stopped && !x.actions.CreateBeforeDestroy() {
		colleagues := x
		colleagues.made = with(x.made, "created_at", "later")
		all["a namesake of the half-made object"] = colleagues.rest(x.new)
	}
	if x.actions.Delete() || steps.Create == approval.Ended || steps.Update == approval.Ended {
		return all
	}
	all["another value"] = x.rest(withOneLeaf(r, x.new, "other"))
	all["a value that is unknown again"] = x.rest(withOneLeaf(r, x.new, unknown{}))
	all["a value that is gone"] = x.rest(withOneLeaf(r, x.new, nil))
	all["a further value"] = x.rest(with(x.new, "further", "value"))
	return all
}

// withOneLeaf replaces one known leaf.
func withOneLeaf(r *rand.Rand, o object, other value) object {
	for {
		replaced := 0
		changed := mapLeaves(o, func(leaf value) value {
			if hasUnknown(leaf) || r.IntN(6) > 0 {
				return leaf
			}
			replaced++
			return other
		})
		if replaced == 1 {
			return attributes(changed)
		}
	}
}

func TestTheRestIsAcceptedAndNothingElse(t *testing.T) {
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 44))
		resources := make([]resource, 1+r.IntN(5))
		progress := approval.Progress{Resources: map[string]approval.Steps{}, Exact: r.IntN(2) == 0}
		var whole []*tfjson.ResourceChange
		var rest [][]*tfjson.ResourceChange
		for i := range resources {
			x := randomResource(r, i)
			resources[i] = x
			whole = append(whole, x.whole(x.new))
			rest = append(rest, x.rest(resolved(r, x.new, 0.5)))
			progress.Resources[x.address] = x.steps()
			progress.NoteMade("cloud_thing", x.made["created_at"].(string))
		}
		approved := stored(t, planOf(whole...))
		differences := Texts(approved.Check(progress, planOf(slices.Concat(rest...)...)))
		if len(differences) > 0 {
			t.Fatalf("seed %d: the rest is refused: %q\n%+v", seed, differences, resources)
		}
		for i, x := range resources {
			for name, deviation := range x.deviations(r) {
				other := slices.Clone(rest)
				other[i] = deviation
				differences := Texts(approved.Check(progress, planOf(slices.Concat(other...)...)))
				if len(differences) == 0 || !strings.HasPrefix(differences[0], x.address) {
					t.Fatalf("seed %d: %s: the differences are %q\n%+v", seed, name, differences, x)
				}
			}
		}
	}
}
