package recorder

import (
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/plan"
)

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

func TestCheckpointsAreLimitedInBytes(t *testing.T) {
	for _, tt := range []struct {
		changes   []plan.Change
		size      int64
		afterEach bool
		interval  time.Duration
	}{
		{nil, 80 << 10, true, 3 * time.Second},
		{make([]plan.Change, 201), 0, false, 3 * time.Second},
		{make([]plan.Change, 34), 474 << 10, true, 15 * time.Second},
		{make([]plan.Change, 35), 474 << 10, false, 15 * time.Second},
		{nil, 800 << 10, false, 20 * time.Second},
	} {
		if savesAfterEach(tt.changes, tt.size) != tt.afterEach || intervalFor(tt.size) != tt.interval {
			t.Errorf("%d changes of %d bytes: after each %t, or every %s", len(tt.changes), tt.size, savesAfterEach(tt.changes, tt.size), intervalFor(tt.size))
		}
	}
}
