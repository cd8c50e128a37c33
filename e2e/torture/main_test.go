//go:build privileged

package torture

import (
	"flag"
	"os"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// whole says that all tests run, not only the selection that runs for every change.
var whole = os.Getenv("CAPTF_TORTURE") == "1"

func TestMain(m *testing.M) {
	// The cells mostly wait, so more of them than there are processors can run at once.
	_ = flag.Set("test.parallel", "6")
	os.Exit(kubetest.Run(m))
}
