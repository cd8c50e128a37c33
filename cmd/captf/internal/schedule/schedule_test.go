package schedule

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestNext(t *testing.T) {
	alone := func(stages ...Stage) (stacks []Stack) {
		for _, stage := range stages {
			stacks = append(stacks, Stack{Stage: stage})
		}
		return stacks
	}
	// The second stack reads the first, the third reads the second, and the fourth reads none.
	chain := func(a, b, c, d Stage) []Stack { return []Stack{{a, nil}, {b, []int{0}}, {c, []int{1}}, {d, nil}} }
	eight, asking := Rules{Limit: 8}, Rules{Limit: 8, Asks: true}
	for name, row := range map[string]struct {
		stacks []Stack
		rules  Rules
		want   []Step
	}{
		"stacks run side by side":                {alone(Due, Due), eight, []Step{{0, Running}, {1, Running}}},
		"up to the limit":                        {alone(Done, Running, Judging, Due, Due), Rules{Limit: 3}, []Step{{3, Running}}},
		"a reader waits":                         {chain(Due, Due, Due, Due), eight, []Step{{0, Running}, {3, Running}}},
		"a reader follows":                       {chain(Done, Due, Due, Running), eight, []Step{{1, Running}}},
		"also a plan that changes an output":     {chain(Unsettled, Due, Due, Done), eight, []Step{{1, Running}}},
		"a reader waits for all that it reads":   {[]Stack{{Done, nil}, {Running, nil}, {Due, []int{0, 1}}}, eight, nil},
		"a failure skips only the readers":       {chain(Failed, Due, Unjudged, Due), eight, []Step{{1, Skipped}, {2, Skipped}, {3, Running}}},
		"a reader is not judged early":           {chain(Running, Unjudged, Unjudged, Unjudged), eight, []Step{{3, Judging}}},
		"a reader is judged afterwards":          {chain(Done, Unjudged, Unjudged, Done), eight, []Step{{1, Judging}}},
		"one stack asks":                         {alone(Due, Due), asking, []Step{{0, Asking}}},
		"no Job waits for its turn":              {alone(Due, Asking, Unjudged), asking, []Step{{2, Judging}}},
		"the next asks while the first applies":  {alone(Running, Due, Due), asking, []Step{{1, Asking}}},
		"a reader asks only after the apply":     {chain(Running, Due, Due, Due), asking, []Step{{3, Asking}}},
		"after a signal nothing starts or stops": {chain(Running, Due, Unjudged, Due), Rules{Limit: 8, IsStopped: true}, []Step{{1, Left}, {2, Left}, {3, Left}}},
	} {
		if got := Next(row.stacks, row.rules); !slices.Equal(got, row.want) {
			t.Errorf("%s: got %v, want %v", name, got, row.want)
		}
	}
}

func TestEveryStackEnds(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		rules := Rules{Limit: 1 + random.IntN(4), Asks: random.IntN(2) == 0}
		stacks := make([]Stack, 1+random.IntN(12))
		for i := range stacks {
			stacks[i].Reads = random.Perm(i)[:min(i, random.IntN(3))]
		}
		follows := map[Stage][]Stage{Judging: {Due, Due, Done}, Asking: {Running, Failed}, Running: {Done, Done, Unsettled, Failed}}
		for {
			for _, step := range Next(stacks, rules) {
				stacks[step.Index].Stage = step.To
			}
			var busy []int
			for i, s := range stacks {
				if s.Stage.IsBusy() {
					busy = append(busy, i)
				}
			}
			if len(busy) > rules.Limit {
				t.Fatalf("seed %d: too many are busy: %v", seed, stacks)
			}
			if len(busy) == 0 {
				break
			}
			s := &stacks[busy[random.IntN(len(busy))]]
			s.Stage = follows[s.Stage][random.IntN(len(follows[s.Stage]))]
		}
		if slices.ContainsFunc(stacks, func(s Stack) bool { return !s.Stage.HasEnded() }) {
			t.Errorf("seed %d: a stack is left over: %v", seed, stacks)
		}
	}
}

func TestExitCode(t *testing.T) {
	for want, codes := range map[int][]int{0: {0, 0}, 5: {0, 5}, 3: {5, 3}, 4: {3, 4, 5}, 1: {4, 1, 3}, 2: {1, 2}} {
		if got := ExitCode(codes); got != want {
			t.Errorf("%v gives %d, want %d", codes, got, want)
		}
	}
}
