package harness

import (
	"os"
	"testing"
)

func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func Overwrite(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func Remove(t *testing.T, path string) {
	t.Helper()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
}
