package local

import (
	"os"
	"path/filepath"
	"strings"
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

// awaitJournal waits until the journal names the file that is being created, and has no more to write.
func awaitJournal(t *testing.T, f *harness.Fixture, l *harness.Live) {
	t.Helper()
	l.Await(t, "the journal names the file", func() bool {
		data, _ := os.ReadFile(ownResult(f))
		journal, _ := os.ReadFile(filepath.Join(f.Dir, ".captf", "config.journal"))
		return strings.Contains(string(data), `"journal"`) && strings.Contains(string(journal), `"status":"started"`) && !strings.Contains(string(journal), `"busy"`)
	})
}
