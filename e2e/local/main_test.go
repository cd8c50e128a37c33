// Package local tests --local and the working directory.
package local

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
