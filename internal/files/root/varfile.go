package root

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// VarFile is a file that sets variables, in HCL or JSON.
type VarFile struct {
	Name    string // for errors; its extension tells the syntax
	Content []byte
}

// Ext returns the extension under which both runtimes read the content: .tfvars or .tfvars.json. If
// the name has neither, as that of a pipe, the content decides.
func (f VarFile) Ext() string {
	if hclfile.IsJSON(f.Name) || !strings.HasSuffix(f.Name, ".tfvars") && bytes.HasPrefix(bytes.TrimSpace(f.Content), []byte("{")) {
		return ".tfvars.json"
	}
	return ".tfvars"
}

// Split returns a file for each variable that f sets, by the variable's name. Its errors are those of
// [Inputs.Add].
func (f VarFile) Split() (map[string]VarFile, error) {
	files := map[string]VarFile{}
	if hclfile.IsJSON(f.Ext()) {
		members, err := f.members()
		delete(members, "//") // a comment
		for name, value := range members {
			key, _ := json.Marshal(name) // cannot fail for a string
			files[name] = VarFile{Name: name + f.Ext(), Content: fmt.Appendf(nil, "{%s:%s}", key, value)}
		}
		return files, err
	}
	attributes, err := f.attributes()
	for name, a := range attributes {
		files[name] = VarFile{Name: name + f.Ext(), Content: fmt.Appendf(nil, "%s\n", a.Range.SliceBytes(f.Content))}
	}
	return files, err
}

// Assign returns a variables file that has the effect of -var NAME=VALUE; see [Variable.Assign]. Like a runtime, it
// returns an error if the module declares no such variable.
func (m *Module) Assign(assignment string) (VarFile, error) {
	name, value, ok := strings.Cut(assignment, "=")
	variable, declared := m.Variables[name]
	switch {
	case !ok || !hclsyntax.ValidIdentifier(name):
		return VarFile{}, errors.New("want NAME=VALUE")
	case !declared && len(m.Broken) > 0:
		return VarFile{}, fmt.Errorf("variable %s is not found: %s is invalid or larger than 1 MiB", name, m.Broken[0])
	case !declared:
		return VarFile{}, fmt.Errorf("the root declares no variable %s", name)
	}
	return variable.Assign(name, value)
}

// Assign returns a file that means what -var name=value means to a runtime: the value is text if
// the variable has a primitive type or none, and otherwise an expression. An error does not contain
// the value.
func (v Variable) Assign(name, value string) (VarFile, error) {
	if slices.Contains([]string{"", "string", "number", "bool"}, v.Type) {
		content, err := json.Marshal(map[string]string{name: value})
		return VarFile{Name: name + ".tfvars.json", Content: content}, err
	}
	if hclfile.TooDeep([]byte(value)) {
		return VarFile{}, fmt.Errorf("%s: %w", name, hclfile.ErrTooLarge)
	}
	// Only one whole expression goes between the parentheses, so it can set no other variable.
	if _, diags := hclsyntax.ParseExpression([]byte(value), name, hcl.InitialPos); diags.HasErrors() {
		return VarFile{}, hclfile.SyntaxError(name, diags)
	}
	return VarFile{Name: name + ".tfvars", Content: fmt.Appendf(nil, "%s = (%s\n)\n", name, value)}, nil
}

// IsAutoLoaded reports whether a runtime reads a variables file of this name in the root by itself.
func IsAutoLoaded(name string) bool {
	name = strings.TrimSuffix(name, ".json")
	return name == "terraform.tfvars" || strings.HasSuffix(name, ".auto.tfvars")
}

// LockFile is the name of the dependency lock file, which pins the providers of a root module.
const LockFile = ".terraform.lock.hcl"

// IsRead reports whether a runtime reads a file of this name in a root by itself.
func IsRead(name string) bool { return IsConfig(name) || IsAutoLoaded(name) || name == LockFile }

// IsHidden reports whether a file is left out of a copy of a root: its name starts with a dot, and
// no runtime reads it by itself.
func IsHidden(name string) bool {
	return strings.HasPrefix(name, ".") && name != LockFile && !IsAutoLoaded(name)
}
