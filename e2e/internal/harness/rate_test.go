package harness

import "testing"

func TestFloorOfARate(t *testing.T) {
	for _, tt := range []struct {
		rate         Rate
		trials, want int
	}{
		{Rate{Finished: 37, Of: 40}, 40, 33}, // 0.9 % of the runs have fewer than 33, and 2.8 % fewer than 34
		{Rate{Finished: 3, Of: 6}, 6, 0},     // none finishes in 1.6 % of the runs
		{Rate{Finished: 3, Of: 6}, 8, 1},
		{Rate{Finished: 0, Of: 6}, 6, 0},
		{Rate{Finished: 16, Of: 16}, 16, 12},
		{Rate{Finished: 40, Of: 40, AtLeast: 40}, 40, 40},
	} {
		if got := tt.rate.floor(tt.trials); got != tt.want {
			t.Errorf("%+v has the floor %d for %d trials, want %d", tt.rate, got, tt.trials, tt.want)
		}
	}
}

// failures notes an error instead of failing the test.
type failures struct {
	testing.TB
	isFailed bool
}

func (f *failures) Errorf(string, ...any) { f.isFailed = true }

func TestOnlyAWholeRowIsHeldToItsFloor(t *testing.T) {
	for name, tt := range map[string]struct {
		rate                   Rate
		finished, ran, planned int
		fails                  bool
	}{
		"at the floor":        {Rate{Finished: 37, Of: 40}, 33, 40, 40, false},
		"below it":            {Rate{Finished: 37, Of: 40}, 32, 40, 40, true},
		"some trials":         {Rate{Finished: 37, Of: 40}, 0, 39, 40, false},
		"a figure of 0":       {Rate{Finished: 0, Of: 6}, 0, 6, 6, false},
		"too few for a floor": {Rate{Finished: 3, Of: 6}, 3, 6, 6, true},
	} {
		f := &failures{TB: t}
		tt.rate.Want(f, name, tt.finished, tt.ran, tt.planned)
		if f.isFailed != tt.fails {
			t.Errorf("%s: failed is %t, want %t", name, f.isFailed, tt.fails)
		}
	}
}
