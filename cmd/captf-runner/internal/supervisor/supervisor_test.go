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
