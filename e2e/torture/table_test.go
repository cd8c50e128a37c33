//go:build privileged

package torture

import (
	"slices"
	"testing"
)

// TestChosenCells checks that the smaller matrix leaves out none of the [pairs] that the whole
// one has, and that it is small.
func TestChosenCells(t *testing.T) {
	all := possible()
	few := chosen(all)
	if len(few) == 0 || len(few) > 36 {
		t.Errorf("%d of %d cells are chosen, want some and at most 36", len(few), len(all))
	}
	for _, c := range all {
		for _, pair := range pairs(c) {
			if !slices.ContainsFunc(few, func(f cell) bool { return slices.Contains(pairs(f), pair) }) {
				t.Errorf("no chosen cell has %q", pair)
			}
		}
	}
}

// TestImpossibleCells checks that no fault and no moment is left out completely.
func TestImpossibleCells(t *testing.T) {
	all := possible()
	for _, f := range faults {
		if !slices.ContainsFunc(all, func(c cell) bool { return c.fault == f.name }) {
			t.Errorf("fault %s is in no cell", f.name)
		}
	}
	for _, m := range moments {
		if !slices.ContainsFunc(all, func(c cell) bool { return c.moment == m }) {
			t.Errorf("moment %s is in no cell", m)
		}
	}
}
