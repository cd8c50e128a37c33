//go:build matrix

package install

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// TestOtherPlatforms type-checks the commands. That takes seconds, where go build and go vet would
// compile the dependencies for minutes.
func TestOtherPlatforms(t *testing.T) {
	t.Run("darwin", func(t *testing.T) { typeCheck(t, "GOOS=darwin GOARCH=arm64", "./cmd/...") })
	t.Run("windows", func(t *testing.T) { typeCheck(t, "GOOS=windows GOARCH=amd64", "./cmd/captf") })
}

// checked holds packages by their import path.
type checked map[string]*types.Package

func (c checked) Import(path string) (*types.Package, error) { return c[path], nil }

func typeCheck(t *testing.T, platform, pattern string) {
	list := json.NewDecoder(strings.NewReader(sh(t, tools.Root(t), platform+" go list -deps -json "+pattern)))
	fset, done := token.NewFileSet(), checked{}
	for list.More() { // dependencies come first
		var p struct {
			ImportPath, Dir  string
			GoFiles, Imports []string
			Module           struct{ Main bool }
		}
		if err := list.Decode(&p); err != nil {
			t.Fatal(err)
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		imports := checked{}
		for _, path := range p.Imports {
			imports[strings.TrimPrefix(path, "vendor/")] = done[path]
		}
		imports["unsafe"] = types.Unsafe
		config := types.Config{Importer: imports, IgnoreFuncBodies: !p.Module.Main, Error: func(err error) { t.Error(err) }}
		done[p.ImportPath], _ = config.Check(p.ImportPath, fset, files, nil)
	}
}

// TestPortableRunner runs the process handling of macOS, on Linux.
func TestPortableRunner(t *testing.T) {
	bin := t.TempDir()
	sh(t, tools.Root(t), `go build -tags portable -o "$1" ./cmd/captf-runner ./cmd/statesrv`, bin)
	wantWorking(t, bin)
}
