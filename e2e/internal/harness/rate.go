package harness

import (
	"math"
	"testing"
)

// Rate is a published figure: how many interrupted applies have finished with no person, of how many. The figures are
// in docs/guarantees.md, under "How often an apply finishes".
type Rate struct {
	Finished, Of int
	// AtLeast takes the place of the computed floor. It is for a promise, such as that every eviction finishes.
	AtLeast int
}

// floor returns the highest number of finished trials that the rate reaches in 99 of 100 runs of so many trials.
func (r Rate) floor(trials int) int {
	if r.AtLeast > 0 {
		return r.AtLeast
	}
	p := float64(r.Finished) / float64(r.Of)
	if r.Finished == r.Of { // Laplace's estimate, because a few successes do not prove that none can fail
		p = float64(r.Of+1) / float64(r.Of+2)
	}
	// The binomial distribution: atMost is the chance that k or fewer finish, and ways is "trials choose k".
	atMost, ways := 0.0, 1.0
	for k := range trials {
		atMost += ways * math.Pow(p, float64(k)) * math.Pow(1-p, float64(trials-k))
		if atMost > 0.01 {
			return k
		}
		ways *= float64(trials-k) / float64(k+1)
	}
	return trials
}

// Want fails the test if too few of a row's trials have finished. It judges only if all planned trials have run, so
// that -run may select some.
func (r Rate) Want(tb testing.TB, row string, finished, ran, planned int) {
	tb.Helper()
	switch floor := r.floor(planned); {
	case ran < planned:
		tb.Logf("%s: only %d of %d trials have run, so no floor applies", row, ran, planned)
	case r.Finished == 0:
		tb.Logf("%s: %d of %d finished; the published figure is 0, so this row checks only that nothing ends wrong", row, finished, ran)
	case floor == 0:
		tb.Errorf("%s: %d trials are too few for a floor above 0, so give the row more", row, planned)
	case finished < floor:
		tb.Errorf("%s: %d of %d finished with no person, want at least %d", row, finished, ran, floor)
	default:
		tb.Logf("%s: %d of %d finished with no person; the floor is %d", row, finished, ran, floor)
	}
}
