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
	// Long is true if the module takes too long for what it adds to the others, so that -short leaves it out.
	Long bool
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
		if !m.Long || !testing.Short() {
			modules = append(modules, m)
		}
	}
	return modules
}

// has reports whether the name of any file starts with prefix.
func (m module) has(prefix string) bool {
	return slices.ContainsFunc(m.files, func(f txtar.File) bool { return strings.HasPrefix(f.Name, prefix) })
}

// usual is the module that older releases run even with -short: a root as a controller renders it.
const usual = "rendered"

// releases returns the installed releases that the module is tested with.
func (m module) releases(t *testing.T) []tools.Release {
	installed := tools.Releases(t)
	supported := slices.DeleteFunc(slices.Clone(installed), func(r tools.Release) bool {
		first, ok := m.Since[r.Name]
		return len(m.Since) > 0 && !(ok && r.Since(r.Name, first))
	})
	newest := slices.DeleteFunc(slices.Clone(supported), func(r tools.Release) bool { return r.Superseded(installed) })
	switch {
	case m.name == usual, os.Getenv("ALL_RELEASES") != "":
		return supported
	case m.Releases != "all", testing.Short():
		return tools.Sample(t, newest)
	}
	return supported
}
