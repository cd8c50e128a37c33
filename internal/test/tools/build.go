package tools

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Build builds a command of this module, such as "./cmd/captf-runner", the way it is released:
// static and stripped. It returns the absolute path of the executable. Each command is built once
// per test process, unless scripts/test.sh has built it for all of them.
func Build(tb testing.TB, pkg string) string {
	tb.Helper()
	if dir := os.Getenv("PREBUILT_COMMANDS"); dir != "" && path.Dir(pkg) == "cmd" {
		return filepath.Join(dir, path.Base(pkg))
	}
	return once(tb, pkg, func() (string, error) { return goBuild(Root(tb), pkg) })
}

// made maps each key of [once] to a function that returns its result.
var made sync.Map

// once calls build only the first time that this process asks for key, and returns the path that it has made.
func once(tb testing.TB, key string, build func() (string, error)) string {
	tb.Helper()
	result, _ := made.LoadOrStore(key, sync.OnceValues(build))
	path, err := result.(func() (string, error))()
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

func goBuild(root, pkg string) (string, error) {
	dir, err := TempDir("build")
	if err != nil {
		return "", err
	}
	binary := filepath.Join(dir, path.Base(pkg))
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w -funcalign=16", "-o", binary, pkg)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", pkg, err, out)
	}
	return binary, dependOnSources(root, pkg)
}

// dependOnSources makes the go command rerun the test, instead of using the cached result, if the
// sources of the executable have changed. The go command tracks only the files that the test itself
// reads, not those of child processes.
func dependOnSources(root, pkg string) error {
	cmd := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{if .Main}}{{$.Dir}}{{end}}{{end}}", pkg)
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("list the sources of %s: %w", pkg, err)
	}
	for dir := range strings.FieldsSeq(string(out)) {
		if _, err := os.ReadDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// TempDir creates a directory that all tests of a process share. It is next to the test binary, in
// the work directory of the go command, which removes it after the tests, even after a panic or a
// timeout, when no cleanup runs.
func TempDir(name string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find the test binary: %w", err)
	}
	return os.MkdirTemp(filepath.Dir(self), name+"-")
}

// BuildRelease compiles a command as a released commit has it, and returns its path.
func BuildRelease(tb testing.TB, commit, pkg string) string {
	tb.Helper()
	dir := tb.TempDir()
	build := exec.Command("sh", "-c", `git -C "$0" archive "$1" | tar -x && go build -trimpath -o bin/ "$2"`, Root(tb), commit, pkg)
	build.Dir = dir
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("build %s of %s: %v\n%s", pkg, commit, err, out)
	}
	return filepath.Join(dir, "bin", path.Base(pkg))
}
