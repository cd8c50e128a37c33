package barestate

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestHoldsResources(t *testing.T) {
	path := filepath.Join(t.TempDir(), "terraform.tfstate")
	if holds, err := HoldsResources(path); holds || err != nil {
		t.Errorf("no file at all: it holds resources: %v, %v", holds, err)
	}
	for text, want := range map[string]bool{
		"":                               false,
		"\n":                             false,
		`{"version":4,"resources":[]}`:   false,
		`{"version":4,"resources":[{}]}`: true,
		`{"version":4,"encryption_version":"v0"}`: true,
		`{"version":3,"modules":[{}]}`:            true,
		`{"version":4,"resour`:                    true,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := HoldsResources(path); got != want || err != nil {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
}

// If a module was applied by hand and its states cannot be read, that is an error.
func TestUnreadForeignState(t *testing.T) {
	module := filetest.PublicDir(t)
	filetest.Put(t, filepath.Join(module, "terraform.tfstate.d", "prod", File), "{}")
	filetest.Shut(t, filepath.Join(module, "terraform.tfstate.d"))
	if _, err := HoldsResources(module); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("a state that cannot be read: %v", err)
	}
	filetest.AsNobody(func() {
		if found, err := Find(module, ""); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("workspaces that cannot be listed: %q, %v", found, err)
		}
	})
}
