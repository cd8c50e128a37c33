package root

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// Parents returns how many directory levels above dir the module refers to, by ../ in the strings
// of its configuration files. For example, it returns 2 for source = "../../modules/a". Wherever
// the module is copied, that many parent directories are needed too. A module that needs nothing
// outside of dir has 0.
//
// Parents searches all directories below dir except .terraform, .git and .captf, and follows no
// links. It takes the source of a module and ${path.module} as relative to the directory of the
// file, and any other string as relative to dir, where the runtime runs. An interpolation whose
// value is not known counts as one directory name or, at the start of a path, as dir. The result is
// at most the number of parents that dir has. References in the modules outside of dir are not
// followed.
//
// Deprecated: A count from strings misses paths that are computed. Make everything above dir
// reachable instead, and use [Installed] for the directories of the modules that a root calls.
func Parents(dir string) (int, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return 0, err
	}
	levels := 0
	err = filepath.WalkDir(abs, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != abs && skipped(d.Name()):
			return fs.SkipDir
		case d.Type().IsRegular() && IsConfig(d.Name()):
			up, err := parentsOf(path, depth(abs, path))
			levels = max(levels, up)
			return err
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return min(levels, parentCount(abs)), nil
}

func parentCount(dir string) int {
	n := 0
	for parent := filepath.Dir(dir); parent != dir; parent = filepath.Dir(dir) {
		dir = parent
		n++
	}
	return n
}

func skipped(name string) bool {
	return name == ".terraform" || name == ".git" || name == ".captf"
}

// depth returns the number of directories between dir and a file below it.
func depth(dir, path string) int {
	rel, err := filepath.Rel(dir, path)
	if err != nil {
		return 0
	}
	return strings.Count(rel, string(filepath.Separator))
}

// parentsOf returns how many levels above dir a file refers to, as far as the file can be parsed.
func parentsOf(path string, depth int) (int, error) {
	src, err := read(path)
	if unknown(err) {
		return 0, err
	}
	if err != nil || !bytes.Contains(src, []byte("..")) {
		return 0, nil
	}
	refs := references{depth: depth}
	if isJSON(path) {
		var tree any
		if json.Unmarshal(src, &tree) == nil {
			refs.addJSON(tree, nil)
		}
		return refs.levels, nil
	}
	if body, ok := native(src, path); ok {
		refs.addBody(body)
	}
	return refs.levels, nil
}

func native(src []byte, path string) (*hclsyntax.Body, bool) {
	body, _ := parse(src, filepath.Base(path))
	b, ok := body.(*hclsyntax.Body)
	return b, ok
}

// references records the highest level that the strings of a file refer to.
type references struct {
	depth  int // depth of the file's directory below the module
	levels int
}

func (r *references) addBody(body *hclsyntax.Body) {
	sources := make(map[hclsyntax.Node]bool)
	for _, block := range body.Blocks {
		if source := block.Body.Attributes["source"]; block.Type == "module" && source != nil {
			sources[source.Expr] = true
		}
	}
	r.addNode(body, func(n hclsyntax.Node) bool { return sources[n] })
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
