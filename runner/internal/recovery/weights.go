package recovery

import (
	"maps"

	"github.com/captf/captf-runner/runner/internal/recovery/matching"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
)

// likeness says how well an object fits a create. Its elements are compared in order: how many of the object's values
// the create allows, how certain that fit is, and whether the create was seen to begin.
type likeness [3]int

// likeness compares an object with the attempt's create. The argument planned has the create's values, and traits has
// those of the object's values that any create of the group plans. allAccepted is true if there is a receipt for each
// create that has begun. A value that the object lacks does not count against it, because the object may be unfinished.
func (a *attempt) likeness(planned, traits object.Traits, allAccepted bool) likeness {
	begun := 1
	if a.unseen {
		begun = 0
	}
	if a.create == nil {
		return likeness{0, 0, begun}
	}
	same := traits.Shared(planned)
	possible := a.create.LeavesOpen(traits)
	maps.Copy(possible, same)
	// A create that spells out a default value would fit every object better than a create that leaves it out. That
	// bias cancels out only if each create gets an object. Otherwise only a planned name counts as certain, because no
	// cloud picks that by chance.
	certain := 0
	switch {
	case allAccepted:
		certain = begun * len(same)
	case a.create.Name() != "":
		certain = 1
	}
	return likeness{len(possible), certain, begun}
}

// rate compares each receipt of the group with each create.
func (g *group) rate() [][]likeness {
	planned := make([]object.Traits, len(g.creates))
	plannedByAny := object.Traits{}
	begun := 0
	for i, a := range g.creates {
		if a.create != nil {
			planned[i] = a.create.Traits()
			maps.Copy(plannedByAny, planned[i])
		}
		if !a.unseen {
			begun++
		}
	}
	table := make([][]likeness, len(g.receipts))
	for row, r := range g.receipts {
		traits := r.traits().Shared(plannedByAny)
		for i, a := range g.creates {
			table[row] = append(table[row], a.likeness(planned[i], traits, len(g.receipts) >= begun))
		}
	}
	return table
}

// weights returns the likeness of each allowed pair of a receipt and a create as one number. Each such weight starts
// with a 1 in the highest place, so that the best assignment gives as many receipts as possible a create.
func (g *group) weights(allowed func(*receipt, *attempt) bool) matching.Weights {
	const base = 1 << 16 // more than the objects of a group have traits
	if g.rated == nil {
		g.rated = g.rate()
	}
	weights := make(matching.Weights, len(g.receipts))
	for row, r := range g.receipts {
		weights[row] = make([]int64, len(g.creates))
		for i, a := range g.creates {
			if !allowed(r, a) {
				continue
			}
			weight := int64(1)
			for _, digit := range g.rated[row][i] {
				weight = weight*base + int64(digit)
			}
			weights[row][i] = weight
		}
	}
	return weights
}
