// Package operations tests each operation on each backend, and the reasons given for a failure.
package operations

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
