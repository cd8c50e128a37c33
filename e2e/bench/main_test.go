// Package bench tests the runner's budgets for size and memory, and measures its speed.
package bench

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
