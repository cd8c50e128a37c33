// Package report tests what a run tells in its result, events and log, and what it hides.
package report

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
