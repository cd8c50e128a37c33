package lease_test

import (
	"os"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// torture enables tests that take minutes, for make torture.
var torture = os.Getenv("CAPTF_TORTURE") == "1"

func TestMain(m *testing.M) { os.Exit(kubetest.Run(m)) }
