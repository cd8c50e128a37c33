// Package s3test runs a real S3 gateway for tests. Start with [Start].
package s3test

import (
	"os/exec"
	"testing"

	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// The credentials of the only user.
const (
	AccessKey = "test-access"
	SecretKey = "test-secret-not-to-be-logged"
)

// Start starts a gateway whose buckets are the subdirectories of dir, waits until it responds, and
// returns its URL. Several gateways may serve the same directory. The gateway ends with the test.
func Start(tb testing.TB, dir string) (url string) {
	tb.Helper()
	address := kubetest.FreeAddress(tb)
	cmd := exec.Command(tools.Bin(tb, "versitygw"), "--port", address, "--quiet", "--keep-alive", "posix", dir)
	cmd.Env = []string{"ROOT_ACCESS_KEY=" + AccessKey, "ROOT_SECRET_KEY=" + SecretKey, "HOME=" + tb.TempDir()}
	child.Serve(tb, cmd, address)
	return "http://" + address
}
