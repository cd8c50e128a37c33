package cmd

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// onlyForTheRunner has the internal types that a public package may name. They are in optional fields of package runner,
// which only the program captf-runner sets.
var onlyForTheRunner = []string{ours + "/internal/runtime.Stop", ours + "/internal/stored/provenance.Doubt"}

// TestPublicTypesAreVisible checks that go doc shows each field and method that a user of the library can reach. It does
// not show those of an internal or an unexported type, so no public declaration may alias, embed or mention one.
func TestPublicTypesAreVisible(t *testing.T) {
	compiled := compiledPackages(t)
	for _, dir := range publicPackages {
		dependOn(t, "../runner"+dir)
		pkg, err := compiled.Import(ours + "/runner" + dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range pkg.Scope().Names() {
			if !token.IsExported(name) {
				continue
			}
			for _, hidden := range hiddenIn(declared(pkg.Scope().Lookup(name))...) {
				if dir != "" || !slices.Contains(onlyForTheRunner, hidden.String()) {
					t.Errorf("%s.%s has the type %s, whose fields and methods go doc does not show", pkg.Name(), name, hidden)
				}
			}
		}
	}
}

// compiledPackages returns an importer that reads what the compiler has left in the build cache.
func compiledPackages(t *testing.T) types.Importer {
	t.Helper()
	list := exec.Command("go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}")
	for _, dir := range publicPackages {
		list.Args = append(list.Args, "../runner"+dir)
	}
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	return importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
}

// declared returns the types that the declaration of an object consists of.
func declared(object types.Object) []types.Type {
	_, isType := object.(*types.TypeName)
	named, isNamed := object.Type().(*types.Named)
	if !isType || !isNamed {
		return []types.Type{object.Type()}
	}
	all := []types.Type{named.Underlying()}
	for method := range named.Methods() {
		if method.Exported() {
			all = append(all, method.Type())
		}
	}
	return all
}

// hiddenIn returns the internal and the unexported types that a user can reach from these. It does not look into a public
// named type, which has a declaration of its own.
func hiddenIn(all ...types.Type) (hidden []types.Type) {
	for _, typ := range all {
		var parts []types.Type
		switch typ := types.Unalias(typ).(type) {
		case *types.Named:
			if name := typ.Obj(); name.Pkg() != nil && (!name.Exported() || strings.Contains(name.Pkg().Path(), "/internal/")) {
				hidden = append(hidden, typ)
			}
			for argument := range typ.TypeArgs().Types() {
				parts = append(parts, argument)
			}
		case *types.Struct:
			for field := range typ.Fields() {
				if field.Exported() || field.Embedded() {
					parts = append(parts, field.Type())
				}
			}
		case *types.Interface:
			for embedded := range typ.EmbeddedTypes() {
				parts = append(parts, embedded)
			}
			for method := range typ.ExplicitMethods() {
				parts = append(parts, method.Type())
			}
		case *types.Signature:
			parts = append(parts, typ.Params(), typ.Results())
		case *types.Tuple:
			for variable := range typ.Variables() {
				parts = append(parts, variable.Type())
			}
		case *types.Map:
			parts = append(parts, typ.Key(), typ.Elem())
		case interface{ Elem() types.Type }: // a pointer, a slice, an array or a channel
			parts = append(parts, typ.Elem())
		}
		hidden = append(hidden, hiddenIn(parts...)...)
	}
	return hidden
}
