package runner

import (
	"context"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/naming"
)

// An API server that hangs must not hold a stopped run beyond its budget.
func TestStopEndsTheWaitForTheStatesVersion(t *testing.T) {
	r := newRecordedRun(t)
	r.options.Op = naming.Drift
	s := r.ends(reachedInit)
	s.profile.owner.Name = "nightly"

	returned := make(chan struct{})
	defer close(returned)
	r.At(1, "GET secrets/"+naming.StateSecret(r.suffix, 0), func() {
		s.steps.Stop.Request(context.Canceled)
		select {
		case <-returned:
		case <-time.After(20 * time.Second):
			t.Error("the run has waited for the answer")
		}
	})
	if vouches := s.vouchesForState(t.Context()); vouches || s.steps.Stop.Cause() == nil {
		t.Errorf("it vouches: %t, after the requests %v", vouches, r.Requests)
	}
}
