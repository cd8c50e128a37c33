package sandbox

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/source"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// No permission stops the user root, so the move fails because the new path would be too long.
func TestEditThatCannotBeSetAsideIsNotDeleted(t *testing.T) {
	g := onS3(t)
	for len(g.Dir.Path) < syscall.PathMax-250 {
		g.Dir.Path = filepath.Join(g.Dir.Path, "deep")
	}
	g.must(os.MkdirAll(g.Dir.Path, 0o700))
	g.fill("src")
	room := syscall.PathMax - 1 - len(g.Dir.Called("")+"/main.tf")
	edited := filepath.Join(g.Dir.Called(strings.Repeat("m", room)), "main.tf")
	filetest.Put(t, edited, "# edited")
	g.put("src/main.tf", "# new")

	_, err := Fill(t.Context(), &source.Source{Root: filepath.Join(g.top, "src"), Dir: workdir.At(g.Dir.Path), Steps: g.Steps})
	if err == nil || g.text(edited) != "# edited" {
		t.Errorf("the module has %q, and the start has failed: %t", g.text(edited), err != nil)
	}
}
