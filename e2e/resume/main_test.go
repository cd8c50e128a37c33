package resume

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
