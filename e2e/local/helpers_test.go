package local

import (
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// defaultResult is the flag with the default path of the result, which in a local run means a file
// below .captf.
const defaultResult = "--result=/dev/termination-log"

// resultOf reads the result of a local run from its default place.
func resultOf(t *testing.T, f *harness.Fixture, o harness.Outcome) harness.Outcome {
	t.Helper()
	o.Read(t, ownResult(f))
	return o
}

func ownResult(f *harness.Fixture) string {
	return filepath.Join(f.Dir, ".captf", "results", "config.json")
}
