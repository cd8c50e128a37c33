package workdir

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestUnreadFolder(t *testing.T) {
	filetest.WantUnread(t, func(dir string) error { return At(filepath.Dir(dir)).Reset(slog.New(slog.DiscardHandler)) })
	filetest.WantUnread(t, func(dir string) error { _, err := At(dir).KeptStates(); return err })
	filetest.WantUnread(t, func(dir string) error { _, err := Neighbours(filepath.Join(dir, "work")); return err })
}

// If the directory of a run beside this one has an unreadable subdirectory, which may contain a
// state, the next run must be able to find it.
func TestUnreadNeighbourStays(t *testing.T) {
	w, err := ClaimBeside(filepath.Join(filetest.PublicDir(t), "work"))
	if err != nil {
		t.Fatal(err)
	}
	module := filepath.Join(w.Root, "module")
	filetest.Put(t, filepath.Join(module, ErroredState), "{}")
	filetest.Give(t, w.Path)
	filetest.Give(t, w.Root)
	filetest.Shut(t, module)
	filetest.AsNobody(w.Close)
	if !filetest.Exists(filepath.Join(w.Path, runningFile)) {
		t.Error("the next run does not find the directory any more")
	}
}

// The same if a subdirectory cannot be removed.
func TestHalfRemovedNeighbour(t *testing.T) {
	w, err := ClaimBeside(filepath.Join(filetest.PublicDir(t), "work"))
	if err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, filepath.Join(w.Data(), "providers"), "")
	filetest.Give(t, w.Path)
	filetest.Shut(t, w.Data())
	filetest.AsNobody(w.Close)
	if !filetest.Exists(filepath.Join(w.Path, runningFile)) {
		t.Error("the next run does not find the directory any more")
	}
}

// TestCopyFileBlames checks that the error of a copy names the side that failed.
func TestCopyFileBlames(t *testing.T) {
	dir := filetest.Tree(t, map[string]string{"main.tf": ""})
	source, nowhere := filepath.Join(dir, "main.tf"), filepath.Join(dir, "none", "main.tf")
	for _, row := range []struct{ from, to, want string }{
		{nowhere, filepath.Join(dir, "copy.tf"), "--config"},
		{source, nowhere, "--workdir"},
	} {
		err := copyOrLink(row.from, row.to)
		if err == nil || !strings.Contains(err.Error(), row.want) || strings.Contains(err.Error(), "--config") != (row.want == "--config") {
			t.Errorf("from %s to %s: %v, want it to name %s only", row.from, row.to, err, row.want)
		}
	}
}

func TestKeptStateIsNotedAgainIfItsWorkspaceWasNot(t *testing.T) {
	d := At(t.TempDir())
	kept := filepath.Join(d.Path, keptPrefix+"1"+keptSuffix)
	filetest.Put(t, kept, "{}")
	filetest.Put(t, d.Configured(), "{}")
	filetest.Put(t, d.Selected(), "prod")
	filetest.Put(t, WorkspaceNote(kept)+"/in the way", "")
	if d.noteBackends() == nil {
		t.Fatal("the note cannot have been written")
	}
	if err := errors.Join(os.RemoveAll(WorkspaceNote(kept)), d.noteBackends()); err != nil {
		t.Fatal(err)
	}
	if note, err := os.ReadFile(WorkspaceNote(kept)); string(note) != "prod" {
		t.Errorf("the state would count as one of another workspace: %q, %v", note, err)
	}
}
