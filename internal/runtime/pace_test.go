package runtime

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestPaced(t *testing.T) {
	for name, tt := range map[string]struct {
		before int
		read   string
		pause  time.Duration
	}{
		"a change of a small step": {burstAfter - 1, "change\n", 0},
		"a change of a large step": {burstAfter, "change\n", burstPause},
		"another line":             {burstAfter + 1, "still creating\n", 0},
		"a backlog":                {burstAfter, strings.Repeat("change\n", backlog), 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, begun := time.Now(), tt.before
			to := newLines(func(line []byte) {
				if string(line) == "change" {
					begun++
				}
				if late := time.Since(start); late > 0 {
					t.Fatalf("%s: passed on after %s", name, late)
				}
			})
			n, err := paced{to, func() int { return begun }}.Write([]byte(tt.read))
			if pause := time.Since(start); pause != tt.pause || n != len(tt.read) || err != nil {
				t.Errorf("%s: paused %s, want %s; wrote %d: %v", name, pause, tt.pause, n, err)
			}
		})
	}
}
