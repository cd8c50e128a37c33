package workdir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDryRunUsesTheWorkingDirectoryOnlyWithoutATemporaryOne(t *testing.T) {
	work, usable := t.TempDir(), t.TempDir()
	for temporary, want := range map[string]string{usable: usable, os.DevNull: work} {
		t.Setenv("TMPDIR", temporary)
		d, err := Claimer{DryRun: true}.Claim(t.Context(), work)
		if err != nil {
			t.Fatal(err)
		}
		d.Close()
		if left, _ := os.ReadDir(want); filepath.Dir(d.Path) != want || len(left) > 0 {
			t.Errorf("with TMPDIR=%s, it has used %s, and left %v", temporary, d.Path, left)
		}
	}
}
