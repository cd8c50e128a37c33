//go:build matrix

package differential

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/tools"
)

// module is a file in testdata.
type module struct {
	// Since has the first version of each runtime that supports the module. Empty means all.
	Since map[string]string
	// Releases is "all" if the runtime's version is likely to matter.
	Releases string
	// Local is true if the module reads or writes files, and so also runs with --local.
	Local bool
	// Root is true if the module is a root that needs what is beside it. It runs with --root, and launched with -f.
	Root bool
	// Fails lists the stages that fail with the bare runtime.
	Fails []string
	// Chunks is the number of Secrets that the state has after the first apply, if not one. Such a
	// module finds 500,000 bytes that do not compress in $BASE/noise.
	Chunks int

	name  string
	files []txtar.File
}

func loadModules(t *testing.T) []module {
	paths, err := filepath.Glob("testdata/*.txtar")
	check(t, err)
	var modules []module
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		check(t, err)
		m := module{Chunks: 1, name: strings.TrimSuffix(filepath.Base(path), ".txtar"), files: archive.Files}
		if err := yaml.UnmarshalStrict(archive.Comment, &m); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		modules = append(modules, m)
	}
	return modules
}

// has reports whether the name of any file starts with prefix.
func (m module) has(prefix string) bool {
	return slices.ContainsFunc(m.files, func(f txtar.File) bool { return strings.HasPrefix(f.Name, prefix) })
}

// runsOn reports whether the module is tested with r, which is one of the installed releases.
func (m module) runsOn(r tools.Release, installed []tools.Release) bool {
	if first, ok := m.Since[r.Name]; len(m.Since) > 0 && !(ok && r.Since(r.Name, first)) {
		return false
	}
	superseded := slices.ContainsFunc(installed, func(other tools.Release) bool {
		return other.Name == r.Name && other.Version.GreaterThan(r.Version)
	})
	return !superseded || m.Releases == "all" || os.Getenv("ALL_RELEASES") != ""
}
