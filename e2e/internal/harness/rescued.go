package harness

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

// ErroredPath returns the path where a runtime leaves a state that it could not save.
func (f *Fixture) ErroredPath() string {
	return filepath.Join(f.Dir, "work", "root", "errored.tfstate")
}

// WantRescued compares a rescued state with what the result says about it. The state must have both resources of
// [RootModule].
func WantRescued(t *testing.T, o Outcome, state []byte) {
	t.Helper()
	s, got := o.Result.State, ParseState(t, state)
	if s.Serial == nil || got.Serial != *s.Serial && s.Saved != result.SavedPushed || s.Lineage == "" {
		t.Errorf("state in the result = %+v, the rescued one has serial %d", s, got.Serial)
	}
	if addresses := got.Addresses(); len(addresses) != 2 {
		t.Errorf("the rescued state has %v, want both files", addresses)
	}
}

// OnlyFile reads the only file in a folder, not counting a journal. It fails the test unless the file has the mode
// 0600.
func OnlyFile(t *testing.T, dir string) []byte {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return filepath.Ext(e.Name()) == ".journal" })
	if len(entries) != 1 {
		t.Fatalf("%s has the files %v, want one", dir, entries)
	}
	info, err := entries[0].Info()
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o600 {
		t.Errorf("%s has mode %s, want 0600", info.Name(), info.Mode())
	}
	data, err := os.ReadFile(filepath.Join(dir, info.Name()))
	if err != nil {
		t.Fatal(err)
	}
	return data
}
