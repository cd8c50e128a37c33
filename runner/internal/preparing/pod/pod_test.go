package pod

import (
	"testing"
	"time"
)

func TestLastCallLeavesASeventhOrFourSeconds(t *testing.T) {
	for grace, want := range map[int64]time.Duration{0: 0, 14: 12 * time.Second, 30: 26 * time.Second, 600: 596 * time.Second} {
		var p Pod
		if p.Spec.TerminationGracePeriodSeconds = grace; p.LastCall() != want {
			t.Errorf("with %d s, it comes after %s", grace, p.LastCall())
		}
	}
}
