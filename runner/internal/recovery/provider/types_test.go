//go:build matrix

package provider

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// checked has the providers whose types the source may name. A table has a type of postgresql, which has no Provider.
var checked = func() []string {
	names := []string{"postgresql"}
	for _, p := range known {
		names = append(names, p.name)
	}
	return names
}()

// A misspelt type would silently get the general rules. The names come from this package's source, so that a new table
// needs no change here.
func TestTypesExist(t *testing.T) {
	mirrors := map[string]func(testing.TB) string{
		"aws": tools.AWS, "kubernetes": tools.Providers, "oci": tools.OCI, "openstack": tools.OpenStack,
		"postgresql": tools.Services,
	}
	byProvider := map[string][]mention{}
	for _, m := range mentions(t) {
		p := Of(m.name).name
		if !slices.Contains(checked, p) {
			t.Errorf("%s: %s is a type of no known provider", m.at, m.name)
		}
		byProvider[p] = append(byProvider[p], m)
	}
	for _, p := range checked {
		t.Run(p, func(t *testing.T) {
			if (p == "oci" || p == "postgresql") && testing.Short() {
				t.Skip("only make full installs this provider")
			}
			mirror, hasOwn := mirrors[p]
			if !hasOwn {
				mirror = tools.Clouds
			}
			pinned := typesOf(t, p, mirror(t))
			if len(byProvider[p]) == 0 {
				t.Error("the source seems to name no type of this provider")
			}
			for _, m := range byProvider[p] {
				names := pinned.Resources
				if m.isDataSource {
					names = pinned.DataSources
				}
				_, exists := names[m.name]
				_, hasVersion := names[m.name+"_v1"] // the tables of kubernetes leave the suffix out
				if !exists && (p != "kubernetes" || !hasVersion) {
					t.Errorf("%s: the pinned provider has no %s", m.at, m.name)
				}
			}
		})
	}
}

// mention is the name of a type in the source.
type mention struct {
	name         string
	at           token.Position
	isDataSource bool
}

// mentions returns each string that looks like a type of a known provider. If a list or the keys of a map have one, the
// others count too, because the misspelling may be in the provider's name.
func mentions(t *testing.T) (all []mention) {
	files := token.NewFileSet()
	whole := regexp.MustCompile(`^[^_]+_.*[^_]$`) // a string that ends with an underscore is a prefix
	isType := func(e ast.Expr) bool {
		return whole.MatchString(textOf(e)) && slices.Contains(checked, Of(textOf(e)).name)
	}
	seen := map[ast.Expr]bool{}
	add := func(e ast.Expr, isDataSource bool) {
		isProvider := slices.Contains(checked, textOf(e)) // a key for all its types
		if textOf(e) != "" && !isProvider && !seen[e] {
			seen[e] = true
			all = append(all, mention{textOf(e), files.Position(e.Pos()), isDataSource})
		}
	}
	visit := func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.CompositeLit:
			keys := slices.Clone(n.Elts)
			for i, e := range keys {
				if pair, isPair := e.(*ast.KeyValueExpr); isPair {
					keys[i] = pair.Key
				}
			}
			if n.Type != nil && slices.ContainsFunc(keys, isType) { // without a type, it is the row of a table
				for _, key := range keys {
					add(key, false)
				}
			}
		case *ast.KeyValueExpr:
			if field, isField := n.Key.(*ast.Ident); isField && field.Name == "Source" { // of a Listing
				add(n.Value, true)
			}
		case *ast.BasicLit:
			if isType(n) {
				add(n, false)
			}
		}
		return true
	}
	paths, _ := filepath.Glob("*.go") // the pattern is valid
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, visit)
	}
	return all
}

// textOf returns the value of a string literal, and "" for any other expression.
func textOf(e ast.Expr) (text string) {
	if literal, isLiteral := e.(*ast.BasicLit); isLiteral && literal.Kind == token.STRING {
		text, _ = strconv.Unquote(literal.Value) // the parser has checked it
	}
	return text
}

type typeNames struct {
	Resources   map[string]struct{} `json:"resource_schemas"`
	DataSources map[string]struct{} `json:"data_source_schemas"`
}

// typesOf asks a provider for its schema. The provider is not configured for that, and so sends no request.
func typesOf(t *testing.T, name, mirror string) typeNames {
	dir := filetest.Tree(t, map[string]string{"main.tf": fmt.Sprintf("provider %q {}", name)})
	run := func(args ...string) []byte {
		var stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), tools.Quick(t, tools.Bin(t, "terraform")), args...)
		cmd.Dir, cmd.Stderr = dir, &stderr
		cmd.Env = []string{"HOME=" + dir, "CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true", "GOGC=400"}
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("terraform %s: %v\n%s", args, err, &stderr)
		}
		return out
	}
	run("init", "-plugin-dir", mirror)
	var schemas struct {
		Providers map[string]typeNames `json:"provider_schemas"`
	}
	if err := json.Unmarshal(run("providers", "schema", "-json"), &schemas); err != nil {
		t.Fatal(err)
	}
	return schemas.Providers["registry.terraform.io/hashicorp/"+name]
}
