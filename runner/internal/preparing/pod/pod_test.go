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

func TestRoomIsAnEqualShareOfAllContainers(t *testing.T) {
	const runner = `{"terminationMessagePath": "/dev/termination-log"}`
	for spec, want := range map[string]int{
		`"containers": [` + runner + `]`:                                                          4096,
		`"containers": [` + runner + `, {}], "initContainers": [{}]`:                              4096,
		`"containers": [{}, ` + runner + `], "initContainers": [{}, {}]`:                          3072,
		`"containers": [{}, {}], "initContainers": [` + runner + `], "ephemeralContainers": [{}]`: 3072,
		`"containers": [` + runner + `, {}, {}, {}, {}, {}, {}, {}, {}]`:                          1365,
		`"containers": [{"terminationMessagePath": "/other"}, {}, {}, {}]`:                        4096,
		``: 4096,
	} {
		p, err := Decode([]byte(`{"spec": {` + spec + `}}`))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Room("/dev/termination-log"); got != want {
			t.Errorf("%s: %d bytes, want %d", spec, got, want)
		}
	}
}
