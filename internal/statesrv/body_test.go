package statesrv_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// A file that another writer has created for the same version must stay, whether this write
// succeeds or not.
func TestAnothersBytes(t *testing.T) {
	for name, fails := range map[string]bool{"and the write succeeds": false, "and the write fails": true} {
		t.Run(name, func(t *testing.T) {
			s := serveDir(t, t.TempDir())
			s.must("POST", "", doc(1, "l"))
			other := filepath.Join(s.path, "s", "versions", "000002.tfstate")
			if err := os.WriteFile(other, []byte(doc(2, "l")), 0o400); err != nil {
				t.Fatal(err)
			}
			s.step = func(step string) error {
				if fails && step == "write" {
					return syscall.EIO
				}
				return nil
			}
			status, text := s.ask("POST", "", doc(3, "l"))
			if got, err := os.ReadFile(other); string(got) != doc(2, "l") {
				t.Errorf("the other writer's bytes are %q, %v", got, err)
			}
			if fails {
				if status != 503 || !strings.Contains(text, syscall.EIO.Error()) {
					t.Errorf("with a failing disk: %d %s, want 503", status, text)
				}
				return
			}
			if _, got := s.ask("GET", "", ""); status != 200 || got != doc(3, "l") {
				t.Errorf("%d %s, and the state is %s", status, text, got)
			}
		})
	}
}
