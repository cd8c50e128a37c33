package operation

import (
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestLockOfANamesakeInTheRunnersClusterIsKept(t *testing.T) {
	s := newHelmStack(t)
	s.editPending(`"first_deployed":"20`, `"first_deployed":"19`)
	s.apply(result.ExitPerson, "cannot reach its Secrets")
	if s.unlocks.Load() > 0 {
		t.Error("the lock was released")
	}
}
