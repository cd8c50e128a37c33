// Package rescue tests what becomes of a state that the runtime could not save.
package rescue

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) {
	harness.Env = []string{harness.NoCheckpoints}
	harness.Main(m)
}
