// Package s3test runs a real S3 gateway for tests. Start with [Start].
package s3test

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// The credentials of the only user.
const (
	AccessKey = "test-access"
	SecretKey = "test-secret-not-to-be-logged"
)

// startTimeout is how long the gateway may take to start. It allows for a machine that is busy with builds.
const startTimeout = time.Minute

// Start starts a gateway whose buckets are the subdirectories of dir, waits until it responds, and
// returns its URL. Several gateways may serve the same directory. The gateway ends with the test.
func Start(tb testing.TB, dir string) (url string) {
	tb.Helper()
	address := kubetest.FreeAddress(tb)
	cmd := exec.Command(tools.Bin(tb, "versitygw"), "--port", address, "--quiet", "--keep-alive", "posix", dir)
	cmd.Env = []string{"ROOT_ACCESS_KEY=" + AccessKey, "ROOT_SECRET_KEY=" + SecretKey, "HOME=" + tb.TempDir()}
	gateway, err := child.Start(cmd, filepath.Join(tb.TempDir(), "gateway.log"))
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(gateway.Kill)
	if err := gateway.AwaitListening(tb.Context(), address, startTimeout); err != nil {
		tb.Fatalf("wait for the gateway: %v\n%s", err, gateway.Tail())
	}
	return "http://" + address
}
