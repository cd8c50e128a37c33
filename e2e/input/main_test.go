// Package input tests runs that are given bad files, flags, limits or variables.
package input

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }
