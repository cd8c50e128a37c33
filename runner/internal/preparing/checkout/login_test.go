package checkout

import (
	"os"
	"testing"

	"github.com/captf/captf-runner/internal/options/gitsource"
)

func TestLoginGoesOnlyIntoANewDirectory(t *testing.T) {
	for below, want := range map[string]int{"": 0, "/new": 1} {
		dir := t.TempDir() + below
		_, err := Login{token: "token"}.Write(dir, gitsource.Source{Host: "example.test"})
		if files, _ := os.ReadDir(dir); len(files) != want || (err == nil) != (want > 0) {
			t.Errorf("%s has %v: %v", dir, files, err)
		}
	}
}
