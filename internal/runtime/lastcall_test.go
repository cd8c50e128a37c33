package runtime

import (
	"errors"
	"testing"
	"time"
)

func TestLastCallGivesAPatientStopASecondSignal(t *testing.T) {
	due := make(chan struct{})
	stop := NewStop(time.Hour)
	stop.Patient, stop.LastCall = true, due
	p := shell("trap 'trap \"exit 2\" INT; echo ignored' INT; echo ready; for i in $(seq 500); do sleep 0.02; done")
	p.Stdout = newLines(func(line []byte) {
		if string(line) == "ready" {
			stop.Request(errors.New("test"))
		} else {
			close(due)
		}
	})
	if exit, err := p.Run(t.Context(), stop); err != nil || exit.Code != 2 || !exit.Pressed || exit.Killed {
		t.Errorf("it has ended with %+v: %v", exit, err)
	}
}
