//go:build integration

package input

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/runner/result"
)

const emptyState = `{"version":4,"terraform_version":"1.5.7","serial":7,"lineage":"l","outputs":{},"resources":[]}`

// A backup that is not a state must be rejected before anything runs, or it would replace the stored state.
func TestBadRestore(t *testing.T) {
	state := statetest.Gzip([]byte(emptyState))
	half := len(state) / 2
	// 65 MiB of zeros compress to 65 KiB.
	bomb := statetest.Gzip(make([]byte, 65<<20))
	restore := func(name, chunks string, files [][]byte, says ...string) bad {
		b := badConfig(name, harness.MoreFlags("--restore-chunks", chunks), append(says, "restore", "backup")...)
		b.op = "restore"
		b.prepare = func(t *testing.T, f *harness.Fixture) { f.Chunks(t, files...) }
		return b
	}
	usage := func(name, chunks string) bad {
		b := badUsage(name, harness.MoreFlags("--restore-chunks", chunks), "--restore-chunks "+chunks, "between 1 and 32")
		b.op = "restore"
		return b
	}
	noResources := restore("no resources", "1", [][]byte{state}, "without managed resources", "the backup had 5")
	noResources.flags = harness.MoreFlags("--restore-chunks", "1", "--restore-resources", "5")
	testBad(t,
		usage("no chunk", "0"),
		usage("too many chunks", "33"),
		restore("no chunks there", "1", nil, "chunk 0 of 1", "no such file or directory"),
		restore("a gap", "3", [][]byte{state[:half], nil, state[half:]}, "chunk 1 of 3", "no such file or directory"),
		restore("last chunk missing", "2", [][]byte{state}, "chunk 1 of 2", "no such file or directory"),
		restore("half of the chunks", "1", [][]byte{state[:half], state[half:]}, "damaged", "unexpected EOF"),
		restore("damaged", "1", [][]byte{append(state[:len(state)-8:len(state)-8], make([]byte, 8)...)}, "damaged", "checksum"),
		restore("empty", "1", [][]byte{{}}, "chunks are not gzip"),
		restore("not gzip", "1", [][]byte{[]byte(emptyState)}, "chunks are not gzip"),
		restore("gzip bomb", "1", [][]byte{bomb}, "larger than 64 MiB"),
		restore("no JSON", "1", [][]byte{statetest.Gzip([]byte("hunter2"))}, "do not contain a state"),
		restore("another document", "1", [][]byte{statetest.Gzip([]byte(`{"version":3}`))}, "do not contain a state", "version 4"),
		restore("no lineage", "1", [][]byte{statetest.Gzip([]byte(`{"version":4}`))}, "without a lineage", "restore another backup"),
		noResources,
		restore("an array", "1", [][]byte{statetest.Gzip([]byte(`[]`))}, "do not contain a state"),
	)
}

// Whatever follows the first gzip member is left over from a longer state, and must be ignored.
func TestRestoreFirstMemberOnly(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Chunks(t, append(statetest.Gzip([]byte(emptyState)), statetest.Gzip([]byte("rest"))...))
	o := f.Must(t, result.ExitDone, "restore", harness.MoreFlags("--restore-chunks", "1")(f)...)
	if got := o.Steps(); got != "init state-push state-list" {
		t.Errorf("steps %q\n%s", got, o)
	}
}
