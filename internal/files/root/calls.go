package root

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Tree has the directories of a root and of the modules that it calls, by the path of the call,
// such as network.subnets. The path of the root is empty.
type Tree map[string]string

// Installed returns the modules that init has installed for the root in dir. The tree is empty if
// the root calls none. dataDir is the runtime's TF_DATA_DIR.
func Installed(dir, dataDir string) (Tree, error) {
	data, err := os.ReadFile(filepath.Join(dataDir, "modules", "modules.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var manifest struct{ Modules []struct{ Key, Dir string } }
	if err == nil {
		err = json.Unmarshal(data, &manifest)
	}
	if err != nil {
		return nil, fmt.Errorf("installed modules: %w", err)
	}
	tree := Tree{}
	for _, m := range manifest.Modules {
		if !filepath.IsAbs(m.Dir) {
			m.Dir = filepath.Join(dir, m.Dir)
		}
		tree[m.Key] = m.Dir
	}
	return tree, nil
}

// Secrets returns the strings and numbers that reach a sensitive variable of any module in the tree. It starts from the
// given inputs of the root module, from defaults and from constants, and follows them through locals and the arguments
// of module calls. Values that only a provider knows are not found.
func (t Tree) Secrets(in *Inputs) ([]string, error) { return t.secrets("", in.given) }

func (t Tree) secrets(path string, arguments scope) (found []string, err error) {
	dir, installed := t[path]
	if !installed {
		return nil, nil
	}
	m, err := readFlow(dir, t.calls(path))
	if err != nil {
		return nil, err
	}
	variables, locals := scope{}, scope{}
	own := scopes{"var": variables, "local": locals}
	for name := range arguments {
		variables.add(name, func() []cty.Value { return arguments.values(name) })
	}
	own.define(variables, m.defaults)
	own.define(locals, m.locals)
	for _, name := range m.sensitive {
		found = append(found, leavesOf(variables.values(name))...)
	}
	for name, attributes := range m.calls {
		passed, each := scope{}, scope{}
		scopes{"var": variables, "local": locals, "each": each}.define(passed, attributes)
		each.add("value", func() []cty.Value { return elements(passed.values("for_each")) })
		more, err := t.secrets(strings.TrimPrefix(path+"."+name, "."), passed)
		if err != nil {
			return nil, err
		}
		found = append(found, more...)
	}
	return found, nil
}

// calls reports whether the module at path calls another.
func (t Tree) calls(path string) bool {
	for other := range t {
		if path == "" || strings.HasPrefix(other, path+".") {
			return true
		}
	}
	return false
}

// define adds each attribute, under its name, to the scope that is its first argument. The references in the
// attribute's expression are looked up in s.
func (s scopes) define(to scope, attributes []*hcl.Attribute) {
	for _, a := range attributes {
		to.add(a.Name, func() []cty.Value { return s.sources(a.Expr) })
	}
}

// flow is how values enter a module and leave it for the modules that it calls.
type flow struct {
	sensitive []string         // the names of the sensitive variables
	defaults  []*hcl.Attribute // the variables' defaults, each with the name of its variable
	locals    []*hcl.Attribute
	calls     map[string][]*hcl.Attribute
}

var flowSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "variable", LabelNames: []string{"name"}},
	{Type: "module", LabelNames: []string{"name"}},
	{Type: "locals"},
}}

// readFlow reads the variables, locals and module calls from the files of both runtimes in dir. The second argument
// says whether the module calls another module. If it does not, only the files that may declare a secret are parsed, to
// save time.
func readFlow(dir string, calls bool) (flow, error) {
	f := flow{calls: map[string][]*hcl.Attribute{}}
	names, err := list(dir)
	if unknown(err) {
		return f, err
	}
	for _, name := range names {
		src, err := hclfile.Read(filepath.Join(dir, name))
		if unknown(err) {
			return f, err
		}
		mentions := func(word string) bool { return bytes.Contains(src, []byte(word)) }
		if err != nil || !calls && !slices.ContainsFunc(secretMarks, mentions) {
			continue
		}
		body, _ := hclfile.Parse(src, name)
		content, _, _ := body.PartialContent(flowSchema)
		for _, block := range content.Blocks {
			f.add(block)
		}
	}
	return f, nil
}

func (f *flow) add(block *hcl.Block) {
	attributes, _ := block.Body.JustAttributes() // the error is about nested blocks, such as validation
	for _, a := range attributes {
		switch {
		case block.Type == "locals":
			f.locals = append(f.locals, a)
		case block.Type == "module":
			f.calls[block.Labels[0]] = append(f.calls[block.Labels[0]], a)
		case a.Name == "default":
			f.defaults = append(f.defaults, &hcl.Attribute{Name: block.Labels[0], Expr: a.Expr})
		case marksSecret(a):
			f.sensitive = append(f.sensitive, block.Labels[0])
		}
	}
}

// Calling returns a file of the root in dir, or of an installed module, whose text has a call of this
// function, or "" if there is none. It is a hint: a comment counts too.
func Calling(function, dir, dataDir string) string {
	tree, _ := Installed(dir, dataDir)
	for _, module := range append([]string{dir}, slices.Sorted(maps.Values(tree))...) {
		names, _ := list(module)
		for _, name := range names {
			if text, _ := hclfile.Read(filepath.Join(module, name)); bytes.Contains(text, []byte(function+"(")) {
				return strings.TrimPrefix(filepath.Join(module, name), dir+string(filepath.Separator))
			}
		}
	}
	return ""
}
