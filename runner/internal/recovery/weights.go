package recovery

import (
	"maps"

	"github.com/captf/captf-runner/runner/internal/recovery/matching"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
)

// likeness says how well an object fits a create. Each element matters more than all the later ones.
type likeness [3]int

// likeness compares an object with a create. traits are those values of the object that any create of the
// group plans. A value that the object lacks says nothing, since the object may be unfinished.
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
	// A create that spells out a default fits every object better than one that does not. That cancels out only
	// if each of them gets an object. Otherwise only a name counts, which no cloud picks by chance.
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

// weights returns the likeness of each allowed pair as one number. Above all, every receipt should get a create.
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
