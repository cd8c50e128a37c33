// Package filetest makes files for tests. It also makes folders that cannot be read, even if the tests run as root.
package filetest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// nobody is a user who owns no files.
const nobody = 65534

// PublicDir returns a temporary directory that every user can search.
func PublicDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o755)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Put creates a file and its parent directories.
func Put(t testing.TB, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// Shut gives a directory to the user nobody, and makes it unreadable, though still writable, for its owner.
func Shut(t *testing.T, dir string) {
	t.Helper()
	Give(t, dir)
	if err := os.Chmod(dir, 0o300); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })
}

// Give changes the owner of a directory to the user nobody. If the tests do not run as root, the directory keeps its
// owner, who then plays the part of nobody.
func Give(t *testing.T, dir string) {
	t.Helper()
	if err := os.Chown(dir, nobody, nobody); err != nil && os.Geteuid() == 0 {
		t.Fatal(err)
	}
}

// Tree writes files to a new directory.
func Tree(t testing.TB, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		Put(t, filepath.Join(dir, name), text)
	}
	return dir
}

// Exists reports whether there is anything at path.
func Exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// WantUnread checks that the function look does not mistake an unreadable directory for an empty one. The function must
// return a permission error that names the directory, and must not remove the state file in it.
func WantUnread(t *testing.T, look func(dir string) error) {
	t.Helper()
	dir := filepath.Join(PublicDir(t), "root")
	state := filepath.Join(dir, "errored.tfstate")
	Put(t, state, "{}")
	Shut(t, dir)
	AsNobody(func() {
		if err := look(dir); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), dir) {
			t.Errorf("error = %v, want permission denied for %s", err, dir)
		}
	})
	if !Exists(state) {
		t.Error("the unread state is gone")
	}
}

// Volume replaces dir with these files, laid out as the kubelet does for a ConfigMap. Like a new pod, each call
// gives the hidden folder another name.
func Volume(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	hidden, err := os.MkdirTemp(dir, "..2026_01_02_15_04_05.")
	if err != nil {
		t.Fatal(err)
	}
	links := map[string]string{"..data": filepath.Base(hidden)}
	for name, text := range files {
		Put(t, filepath.Join(hidden, name), text)
		top, _, _ := strings.Cut(name, "/")
		links[top] = "..data/" + top
	}
	for name, target := range links {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
}
