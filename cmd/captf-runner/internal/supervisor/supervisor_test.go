package supervisor

import "testing"

// The tests of cmd/captf-runner run the supervisor with real processes.
func TestExitCode(t *testing.T) {
	for _, c := range []struct {
		command int
		ends    []byte
		want    int
	}{
		{0, []byte{4, 3}, 0}, {7, nil, 7}, {2, []byte{0}, 2}, {1, []byte{1}, 1},
		{1, []byte{4, 1, 0}, 4}, {1, []byte{3, 4, 3}, 4},
		{1, []byte{1, 3, 0}, 3}, {9, []byte{3, 1}, 9},
	} {
		if got := exitCode(c.command, c.ends); got != c.want {
			t.Errorf("after the runs %v, the code %d becomes %d, want %d", c.ends, c.command, got, c.want)
		}
	}
}

func TestFirstStepOfAStop(t *testing.T) {
	for facts, want := range map[[3]bool]firstStep{
		{true, true, true}: signalCommand, {true, true, false}: signalCommand, {true, false, true}: ignoreSignal,
		{true, false, false}: stopLinks, {false, true, false}: stopLinks, {false, false, true}: stopLinks,
	} {
		if got := firstStepOf(facts[0], facts[1], facts[2]); got != want {
			t.Errorf("%v gives %d, want %d", facts, got, want)
		}
	}
}
