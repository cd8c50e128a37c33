// Package harness runs the built captf-runner for the tests below e2e, and looks at what it left.
//
// A [Fixture] is a root module, a runtime and a [Backend]. [Fixture.Must] runs an operation to its
// end, and [Fixture.Start] returns a [Live] run that a test can watch and signal.
package harness

import (
	"flag"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// Main is the TestMain of a package that uses the harness. It stops the shared API server at the end.
func Main(m *testing.M) {
	// The tests that call Parallel mostly sleep, so more of them than there are processors can run at once.
	_ = flag.Set("test.parallel", "8")
	// Under nohup, SIGHUP is ignored. The runner would inherit that and respect it, so no test could send it that
	// signal. Installing a handler here makes child processes start with the default action.
	if signal.Ignored(syscall.SIGHUP) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	os.Exit(kubetest.Run(m))
}
