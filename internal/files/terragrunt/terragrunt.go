// Package terragrunt finds the variables and settings that a root would lose because no run reads its terragrunt.hcl.
package terragrunt

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/runner/root"
)

const moveIn = "to move in, use the folder with the module's .tf files as the root, put the inputs into its terraform.tfvars or a --var-file, " +
	"pass on what any extra_arguments set, add the files that Terragrunt generates, and remove Terragrunt's own file"

// Check returns a warning if dir has a configuration of Terragrunt, which no run reads. unset names the
// declared variables that get no value. It returns an error if that configuration sets one of them, because its
// default may destroy resources, or if dir has nothing else to run.
func Check(dir string, unset []string) (warning string, err error) {
	name := configFile(dir)
	if name == "" {
		return "", nil
	}
	warning = name + " is not read"
	configured, err := root.HasConfig(dir)
	if err != nil {
		return "", err
	}
	if !configured {
		return "", fmt.Errorf("%s, so there is nothing to run: %s", warning, moveIn)
	}
	if len(unset) == 0 {
		return warning, nil
	}
	unset = slices.Sorted(slices.Values(unset))
	own, err := parse(dir, name)
	if err != nil {
		return "", fmt.Errorf("%s, and may set %s (%w): %s", warning, strings.Join(unset, ", "), err, moveIn)
	}
	inputs := inputsOf(own.Body)
	included, _ := includedBy(dir, own.Body) // CheckSettings objects to the others
	for _, other := range included {
		inputs.names = append(inputs.names, inputsOf(other.Body).names...)
	}
	lost := slices.DeleteFunc(slices.Clone(unset), func(variable string) bool { return !slices.Contains(inputs.names, variable) })
	if len(lost) > 0 {
		return "", fmt.Errorf("%s, and nothing but its inputs sets %s: %s", warning, strings.Join(lost, ", "), moveIn)
	}
	if inputs.incomplete {
		warning += ", and it includes or computes inputs: check that none of them sets " + strings.Join(unset, ", ")
	}
	return warning, nil
}

// configFile returns "" if dir has none.
func configFile(dir string) string {
	for _, name := range []string{"terragrunt.hcl", "terragrunt.hcl.json"} {
		if exists(filepath.Join(dir, name)) {
			return name
		}
	}
	return ""
}

// inputSet has the names of the inputs, as far as they can be told without running Terragrunt.
type inputSet struct {
	names      []string
	incomplete bool
	locals     map[string]hcl.Expression // those that have not been followed yet
}

func parse(dir, name string) (*hcl.File, error) {
	src, err := hclfile.Read(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	src, err = textfile.Decode(name, src)
	if err != nil {
		return nil, err
	}
	if hclfile.TooDeep(src) { // UTF-16 hides a part of that from Read
		return nil, hclfile.ErrTooLarge
	}
	body, diags := hclfile.Parse(src, name)
	if diags.HasErrors() {
		return nil, hclfile.SyntaxError(name, diags)
	}
	return &hcl.File{Body: body, Bytes: src}, nil
}

func inputsOf(body hcl.Body) *inputSet {
	attributes, _ := body.JustAttributes() // it objects to the blocks, and still returns the attributes
	in := &inputSet{locals: map[string]hcl.Expression{}, incomplete: attributes["include"] != nil}
	if native, ok := body.(*hclsyntax.Body); ok {
		in.addBlocks(native.Blocks)
	}
	if attributes["inputs"] != nil {
		in.add(attributes["inputs"].Expr)
	}
	return in
}

func (in *inputSet) addBlocks(blocks hclsyntax.Blocks) {
	for _, block := range blocks {
		switch block.Type {
		case "include":
			in.incomplete = true // a Job does not have the folders above its root
		case "locals":
			for name, a := range block.Body.Attributes {
				in.locals[name] = a.Expr
			}
		}
	}
}

// includedBy returns those included files that can be found and read, and whether these are all. Terragrunt lets
// them include no others.
func includedBy(dir string, body hcl.Body) (included []*hcl.File, all bool) {
	includes := sections(body, "include")
	for _, include := range includes {
		if include["path"] == nil {
			continue
		}
		files := includeCandidates(dir, include["path"])
		nearest := slices.IndexFunc(files, exists)
		if nearest < 0 {
			continue
		}
		if other, err := parse(filepath.Split(files[nearest])); err == nil {
			included = append(included, other)
		}
	}
	return included, len(included) == len(includes)
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

// includeCandidates returns the files that a relative path or a call of find_in_parent_folders may mean, the nearest first.
func includeCandidates(dir string, path hcl.Expression) (files []string) {
	call, _ := path.(*hclsyntax.FunctionCallExpr)
	if call == nil || call.Name != "find_in_parent_folders" {
		return []string{filepath.Join(dir, constantText(path))}
	}
	name := "terragrunt.hcl"
	if len(call.Args) > 0 {
		name = constantText(call.Args[0])
	}
	dir, err := filepath.Abs(dir)
	for err == nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		files = append(files, filepath.Join(dir, name))
	}
	return files
}

// constantText returns "" unless an expression is a constant string.
func constantText(expr hcl.Expression) string {
	v, diags := expr.Value(nil)
	if diags.HasErrors() || v.Type() != cty.String || v.IsNull() || !v.IsKnown() {
		return ""
	}
	return v.AsString()
}

// add adds the keys that the value of an expression may have.
func (in *inputSet) add(expr hcl.Expression) {
	switch e := expr.(type) {
	case *hclsyntax.ParenthesesExpr:
		in.add(e.Expression)
	case *hclsyntax.ConditionalExpr:
		in.add(e.TrueResult)
		in.add(e.FalseResult)
	case *hclsyntax.FunctionCallExpr:
		in.addCall(e)
	case *hclsyntax.ScopeTraversalExpr:
		in.addLocal(e.Traversal)
	default:
		in.addKeys(e)
	}
}

func (in *inputSet) addCall(call *hclsyntax.FunctionCallExpr) {
	if !slices.Contains([]string{"merge", "tomap", "try"}, call.Name) {
		in.incomplete = true
		return
	}
	for _, arg := range call.Args {
		in.add(arg)
	}
}

func (in *inputSet) addLocal(path hcl.Traversal) {
	last, _ := path[len(path)-1].(hcl.TraverseAttr)
	value := in.locals[last.Name]
	if path.RootName() != "local" || len(path) != 2 || value == nil {
		in.incomplete = true
		return
	}
	delete(in.locals, last.Name) // it may refer to itself
	in.add(value)
}

func (in *inputSet) addKeys(object hcl.Expression) {
	pairs, diags := hcl.ExprMap(object)
	in.incomplete = in.incomplete || diags.HasErrors()
	for _, pair := range pairs {
		key := constantText(pair.Key)
		if key == "" {
			in.incomplete = true
			continue
		}
		in.names = append(in.names, key)
	}
}
