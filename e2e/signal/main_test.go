// Package signal tests runs that are stopped, killed or left without an answer, and the time limits that they keep.
package signal

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
