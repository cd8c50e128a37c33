package root

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Above returns the paths with ../ that occur in the strings of the module in dir, resolved for a runtime that runs in
// rootDir. In a pattern, * stands for an interpolation, or is a wildcard that the module has written. The paths need
// not exist, and paths that are computed in other ways are not found.
func Above(dir, rootDir string) ([]Pattern, error) {
	return AboveExcept(dir, rootDir, func(string) bool { return false })
}

// AboveExcept is [Above] without the files for whose paths skips returns true.
func AboveExcept(dir, rootDir string, skips func(path string) bool) (found []Pattern, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		name := entry.Name()
		if !IsConfig(name) && (dir != rootDir || !strings.HasSuffix(strings.TrimSuffix(name, ".json"), ".tfvars")) {
			continue
		}
		if skips(filepath.Join(dir, name)) {
			continue
		}
		references, err := referencesOf(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		for _, r := range references {
			path := strings.TrimPrefix(strings.TrimPrefix(r.path, moduleMark), "/")
			// the path may be relative to the module, as in a fileset, or to the root
			if found = append(found, patternOf(dir, path)); !r.ofModule {
				found = append(found, patternOf(rootDir, path))
			}
		}
	}
	return found, nil
}

// Pattern is a path whose end may have wildcards.
type Pattern struct {
	Dir  string // the start of the path, without wildcards
	Glob string // the rest, as for [fs.Glob]; empty for all that is in Dir
}

func patternOf(base, path string) Pattern {
	before, _, ok := strings.Cut(path, unknownMark)
	if !ok {
		return Pattern{Dir: filepath.Join(base, path)}
	}
	start := strings.LastIndexByte(before, '/') + 1
	glob, _, deep := strings.Cut(path[start:], "**")
	if deep {
		glob = glob[:strings.LastIndexByte(glob, '/')+1]
	}
	return Pattern{Dir: filepath.Join(base, path[:start]), Glob: strings.TrimSuffix(glob, "/")}
}

// referencesOf returns the paths in a file that lead upwards, as far as the file can be parsed.
func referencesOf(path string) ([]reference, error) {
	src, err := hclfile.Read(path)
	if unknown(err) {
		return nil, err
	}
	if err != nil || !bytes.Contains(src, []byte("..")) {
		return nil, nil
	}
	var refs references
	if hclfile.IsJSON(path) {
		var tree any
		if json.Unmarshal(src, &tree) == nil {
			refs.addJSON(tree, nil)
		}
		return refs.paths, nil
	}
	if body, ok := native(src, path); ok {
		refs.addBody(body)
	}
	return refs.paths, nil
}

func native(src []byte, path string) (*hclsyntax.Body, bool) {
	body, _ := hclfile.Parse(src, filepath.Base(path))
	b, ok := body.(*hclsyntax.Body)
	return b, ok
}

// reference is a path in a string.
type reference struct {
	path     string
	ofModule bool // the path starts in the directory of its file, and not where the runtime runs
}

// references collects the paths that lead upwards in the strings of one file.
type references struct{ paths []reference }

func (r *references) addBody(body *hclsyntax.Body) {
	sources := make(map[hclsyntax.Node]bool)
	for _, block := range body.Blocks {
		if source := block.Body.Attributes["source"]; block.Type == "module" && source != nil {
			sources[source.Expr] = true
		}
	}
	hclsyntax.VisitAll(body, func(n hclsyntax.Node) hcl.Diagnostics {
		if a, ok := n.(*hclsyntax.Attribute); ok && a.Name != "description" && a.Name != "error_message" { // those are prose
			r.addNode(a.Expr, func(n hclsyntax.Node) bool { return sources[n] })
		}
		return nil
	})
}

func (r *references) addNode(node hclsyntax.Node, isSource func(hclsyntax.Node) bool) {
	hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
		if t, ok := n.(*hclsyntax.TemplateExpr); ok {
			r.addText(pathText(t), isSource(n))
		}
		return nil
	})
}

// addJSON walks the value at path, a list of keys. Arrays, which HCL allows around every block, add
// nothing to the path.
func (r *references) addJSON(value any, path []string) {
	switch v := value.(type) {
	case string:
		r.addTemplate(v, len(path) == 3 && path[0] == "module" && path[2] == "source")
	case []any:
		for _, e := range v {
			r.addJSON(e, path)
		}
	case map[string]any:
		for key, e := range v {
			r.addJSON(e, append(path[:len(path):len(path)], key))
		}
	}
}

func (r *references) addTemplate(s string, isSource bool) {
	expr, diags := hclsyntax.ParseTemplate([]byte(s), "", hcl.InitialPos)
	if diags.HasErrors() {
		r.addText(s, isSource)
		return
	}
	r.addNode(expr, func(hclsyntax.Node) bool { return isSource })
}
