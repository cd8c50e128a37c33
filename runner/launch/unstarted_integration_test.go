//go:build integration

package launch

import (
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

func TestObjectWhoseApplyNeverStartedGoesWithoutAJob(t *testing.T) {
	m := manage(t)
	m.must(m.kubelet.Expire(t.Context(), m.starts(naming.Apply).Name))
	m.spec.Schedule.Deleting, m.spec.Schedule.ApplyStarted = true, true
	if !m.comesTo(ReasonDestroyed).Gone {
		t.Error("the object stays")
	}
}
