package matching

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// everyAssignment calls visit with each way to go on from the columns chosen so far.
func everyAssignment(w Weights, chosen []int, total int64, visit func(columns []int, total int64)) {
	if len(chosen) == len(w) {
		visit(slices.Clone(chosen), total)
		return
	}
	everyAssignment(w, append(chosen, None), total, visit)
	for column, weight := range w[len(chosen)] {
		if weight > 0 && !slices.Contains(chosen, column) {
			everyAssignment(w, append(chosen, column), total+weight, visit)
		}
	}
}

func TestAgreesWithTryingEveryAssignment(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		w := make(Weights, 1+random.IntN(5))
		for range 1 + random.IntN(5) {
			for row := range w {
				w[row] = append(w[row], random.Int64N(4))
			}
		}
		byTotal := map[int64][][]int{}
		everyAssignment(w, nil, 0, func(columns []int, total int64) { byTotal[total] = append(byTotal[total], columns) })
		highest := slices.Max(slices.Collect(maps.Keys(byTotal)))
		some := func(match func(columns []int) bool) bool { return slices.ContainsFunc(byTotal[highest], match) }

		got, total := w.Best()
		if total != highest || !some(func(columns []int) bool { return slices.Equal(columns, got) }) {
			t.Fatalf("%v: got %v with %d, want %d", w, got, total, highest)
		}
		if w.Allows(0, 0) != some(func(columns []int) bool { return columns[0] == 0 }) {
			t.Fatalf("%v: Allows is wrong", w)
		}
		if w.Needs(0, func(column int) bool { return column == 0 }) == some(func(columns []int) bool { return columns[0] != 0 }) {
			t.Fatalf("%v: Needs is wrong", w)
		}
	}
}
