package follow

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// Package launchcmd tests the messages of a real API server.
func TestQuotaIsWaitedForIfThePodAloneFits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		mebibytes, gibibytes, pods := 256*random.IntN(16), random.IntN(4), random.IntN(3)
		message := fmt.Sprintf("exceeded quota: q, requested: limits.memory=%dMi,pods=1, used: limits.memory=1Gi,pods=2, limited: limits.memory=%dGi,pods=%d", mebibytes, gibibytes, pods)
		fits := mebibytes <= gibibytes<<10 && pods > 0
		if (remedyFor(message) == "") != fits {
			t.Fatalf("%s: remedy %q", message, remedyFor(message))
		}
	}
}

func TestOpenShiftGetsThePatchForItsUser(t *testing.T) {
	remedy := remedyFor(`pods "a-" is forbidden: unable to validate against any security context constraint: [provider restricted-v2: .containers[0].runAsUser: Invalid value: 65532]`)
	if !strings.Contains(remedy, "runAsUser: null") {
		t.Errorf("remedy %q", remedy)
	}
}
