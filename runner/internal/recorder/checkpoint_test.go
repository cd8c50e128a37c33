package recorder

import "testing"

func TestAgainstCheckpoints(t *testing.T) {
	for _, tt := range []struct {
		tofu    bool
		release string
		size    int64
		allowed bool
	}{
		{false, "1.12.0", 0, true}, {true, "1.12.6", 0, true}, {true, "1.13.0", 0, true}, {false, "1.9.1", 0, false}, {true, "1.9.1", 0, true},
		{false, "1.16.0", 0, true}, {false, "", 0, false}, {false, "1.15.5", 900 << 10, false},
	} {
		if why := againstCheckpoints(tt.tofu, tt.release, tt.size); (why == "") != tt.allowed {
			t.Errorf("%+v: %q", tt, why)
		}
	}
}
