package review

import (
	"strings"
	"testing"
)

func TestWithLossesCuts(t *testing.T) {
	got := WithLosses(strings.Repeat("a\n", MaxDiff), []Change{{Address: "a.old", Action: "delete"}})
	start, isCut := strings.CutSuffix(got, "\n"+CutNotice)
	if !isCut || len(start) > MaxDiff || !strings.Contains(start, "a.old") {
		t.Errorf("got %d bytes: %.80s", len(got), got)
	}
}
