package input

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/root"
)

func TestUnreadVariables(t *testing.T) {
	filetest.WantUnread(t, func(dir string) error { _, err := readAutoLoaded(dir); return err })
}

func TestVarFileAsSaved(t *testing.T) {
	path := filepath.Join(t.TempDir(), "v.json")
	given := func(content string) ([]root.VarFile, error) {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return Sources{VarFiles: []string{path}}.givenVariables(nil)
	}
	for _, saved := range []string{"\ufeff{}", "\xff\xfe{\x00}\x00"} {
		if files, err := given(saved); err != nil || string(files[0].Content) != "{}" {
			t.Errorf("%q: got %q, %v", saved, files, err)
		}
	}
	if _, err := given("{\"a\": \"Jos\xe9\"}"); err == nil || !strings.Contains(err.Error(), "v.json: line 1 is not UTF-8") {
		t.Errorf("Windows-1252: error %v", err)
	}
}
