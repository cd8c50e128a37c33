package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestWrite(t *testing.T) {
	broken := errors.New("broken")
	for name, row := range map[string]struct {
		content io.Reader
		place   func(temporary, path string) error
		want    string
		mode    fs.FileMode
		err     error
	}{
		"replaces":           {strings.NewReader("new"), os.Rename, "new", 0o777, nil},
		"the content breaks": {io.MultiReader(strings.NewReader("ne"), iotest.ErrReader(broken)), os.Rename, "old", 0o600, broken},
		"place refuses":      {strings.NewReader("new"), os.Link, "old", 0o600, fs.ErrExist},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := WriteVia(path, row.content, 0o777, row.place); !errors.Is(err, row.err) {
				t.Errorf("error = %v, want %v", err, row.err)
			}
			got, _ := os.ReadFile(path)
			if info, err := os.Stat(path); err != nil || string(got) != row.want || info.Mode() != row.mode {
				t.Errorf("the file is %q, %v (%v), want %q, %v", got, info, err, row.want, row.mode)
			}
			if left, _ := os.ReadDir(filepath.Dir(path)); len(left) != 1 {
				t.Errorf("the directory has %v", left)
			}
		})
	}
}
