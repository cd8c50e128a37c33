// Package tools provides tests with the real programs that they run: the runtimes, etcd and the API
// server, the test provider, and the commands of this module.
//
// Bin finds a program that is installed in the .tools directory of the checkout, and
// Build builds a command of this module. If one is missing, the test fails; it is never skipped.
package tools

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const module = "github.com/captf/captf-runner"

// Runtime is a tofu or terraform executable.
type Runtime struct {
	Name string // "tofu" or "terraform"
	Path string // an absolute path that ends in /runtime; with -short it is a wrapper script, see [Quick]
}

// Runtimes returns both runtimes, OpenTofu first.
func Runtimes(tb testing.TB) []Runtime {
	tb.Helper()
	return []Runtime{
		{Name: "tofu", Path: Quick(tb, Bin(tb, "tofu"))},
		{Name: "terraform", Path: Quick(tb, Bin(tb, "terraform"))},
	}
}

// AnyRuntime returns the runtime that "make smoke" has found, and otherwise the pinned OpenTofu.
func AnyRuntime(tb testing.TB) Runtime {
	tb.Helper()
	path := os.Getenv("SMOKE_RUNTIME")
	if path == "" {
		path = Bin(tb, "tofu")
	}
	return Runtime{Name: filepath.Base(path), Path: Quick(tb, path)}
}

// Bin returns the absolute path of a program in .tools/bin.
func Bin(tb testing.TB, name string) string {
	tb.Helper()
	return built(tb, "bin", name)
}

// built returns a path under .tools, and fails the test if it does not exist. scripts/runtimes.sh sets TEST_TOOLS to a
// copy of that folder with other runtimes.
func built(tb testing.TB, elem ...string) string {
	tb.Helper()
	path := filepath.Join(cmp.Or(os.Getenv("TEST_TOOLS"), Root(tb)+"/.tools"), filepath.Join(elem...))
	if _, err := os.Stat(path); err != nil {
		command := "make tools"
		if !basicTools.MatchString(filepath.Join(elem...)) {
			command = "scripts/tools/conda.sh " + filepath.Base(path)
		}
		tb.Fatalf("a test tool is missing: %v; run %s", err, command)
	}
	return path
}

// basicTools matches the paths below .tools that "make tools" installs. scripts/tools/conda.sh takes the name of any other.
var basicTools = regexp.MustCompile(`^(mirror|runtimes|bin/(tofu|terraform|etcd|kube|versitygw|image))`)

// Root returns the root of the checkout: the nearest parent directory that has this module's
// go.mod.
func Root(tb testing.TB) string {
	tb.Helper()
	root, ok := findRoot(cwd)
	if !ok {
		tb.Fatalf("no folder above %s has the go.mod of %s", cwd, module)
	}
	return root
}

// cwd is the directory of the package under test. It is read early, because a test may change it.
var cwd, _ = os.Getwd()

func findRoot(dir string) (string, bool) {
	for {
		mod, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		if err == nil && strings.HasPrefix(string(mod), "module "+module+"\n") {
			return dir, true
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", false
		}
		dir = parent
	}
}
