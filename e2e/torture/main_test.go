//go:build privileged

package torture

import (
	"flag"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// whole says that all tests run, not only the selection that runs for every change.
var whole = os.Getenv("CAPTF_TORTURE") == "1"

// newSeed returns the same seed for every change, and a new one for the long run. SEED repeats a run.
func newSeed(t *testing.T) uint64 {
	seed := uint64(1)
	if whole {
		seed = rand.Uint64()
	}
	if given := os.Getenv("SEED"); given != "" {
		var err error
		seed, err = strconv.ParseUint(given, 10, 64)
		if err != nil {
			t.Fatalf("SEED: %v", err)
		}
	}
	t.Logf("SEED=%d", seed)
	return seed
}

func TestMain(m *testing.M) {
	// The cells mostly wait, so more of them than there are processors can run at once.
	_ = flag.Set("test.parallel", "6")
	os.Exit(kubetest.Run(m))
}
