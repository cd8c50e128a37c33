// Package signal tests runs that are stopped, killed or left without an answer.
package signal

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
