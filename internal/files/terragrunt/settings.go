package terragrunt

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// CheckSettings returns an error if the Terragrunt configuration in dir may name another module than dir as its source.
//
// The parameter unset names the root module's variables that get no value in this run. CheckSettings also returns an
// error if Terragrunt may set one of them in a way that [Check] cannot see: from extra_arguments, or from an included
// file that cannot be read.
func CheckSettings(dir string, unset []string) error {
	s := readSettings(dir)
	variables := strings.Join(slices.Sorted(slices.Values(unset)), ", ")
	switch {
	case s.source != nil && !isSameFolder(dir, s.source):
		return s.refuse("its terraform block names a source, which may be another module than this folder")
	case len(unset) > 0 && s.extraArguments:
		return s.refuse("its extra_arguments may set " + variables)
	case len(unset) > 0 && s.unreadInclude:
		return s.refuse("it includes a file that cannot be found or read, and that may set " + variables)
	}
	return nil
}

// CheckRemoteState returns an error if the Terragrunt configuration in dir may configure a backend. Call it when the
// root module declares no backend and the run's state has no resources. The resources are then probably in Terragrunt's
// backend, and an apply would create them again.
func CheckRemoteState(dir string) error {
	s := readSettings(dir)
	var backend string
	switch {
	case s.remoteState:
		backend = "its remote_state"
	case s.generatesBackend:
		backend = "the backend that it generates"
	case s.unreadInclude:
		backend = "any backend of an included file that cannot be found or read"
	case s.unparsed:
		backend = "any backend of that file, which cannot be parsed,"
	default:
		return nil
	}
	return s.refuse("this run's state has no resources, so everything in " + backend + " would be created again: " +
		"declare that backend in a .tf file, or bring the state in with captf state push")
}

// settings holds what a Terragrunt configuration and its included files set, apart from their inputs.
type settings struct {
	file             string
	source           hcl.Expression // the source in the terraform block; nil if there is none
	extraArguments   bool
	remoteState      bool
	generatesBackend bool
	unreadInclude    bool
	unparsed         bool // the file could not be parsed, so the other settings are unknown
}

func readSettings(dir string) settings {
	s := settings{file: configFile(dir)}
	if s.file == "" {
		return s
	}
	own, err := parse(dir, s.file)
	if err != nil {
		s.unparsed = true
		return s
	}
	included, all := includedBy(dir, own.Body)
	s.unreadInclude = !all
	// The configuration in dir comes last, so that its source overrides that of an included file.
	for _, file := range append(included, own) {
		s.remoteState = s.remoteState || len(sections(file.Body, "remote_state")) > 0
		s.generatesBackend = s.generatesBackend || generatesBackend(file)
		for _, terraform := range sections(file.Body, "terraform") {
			_, hasArguments := terraform["extra_arguments"]
			s.extraArguments = s.extraArguments || hasArguments
			if terraform["source"] != nil {
				s.source = terraform["source"]
			}
		}
	}
	return s
}

// generatesBackend reports whether a generate block mentions a backend in its label, its path or its contents. The
// contents are often a template, so it looks at their source.
func generatesBackend(file *hcl.File) bool {
	var places []hcl.Range
	// the error only complains about blocks; the attributes are still returned
	attributes, _ := file.Body.JustAttributes()
	if attributes["generate"] != nil {
		places = append(places, attributes["generate"].Range)
	}
	if native, isNative := file.Body.(*hclsyntax.Body); isNative {
		for _, block := range native.Blocks {
			if block.Type == "generate" {
				places = append(places, block.Range())
			}
		}
	}
	return slices.ContainsFunc(places, func(r hcl.Range) bool { return bytes.Contains(r.SliceBytes(file.Bytes), []byte("backend")) })
}

func (s settings) refuse(why string) error {
	return fmt.Errorf("%s is not read, and %s; %s", s.file, why, moveIn)
}

// section maps the names of a block's attributes to their expressions. A nested block has an entry too, under its type,
// with a nil expression.
type section map[string]hcl.Expression

// sections returns the blocks of the type name in body, also if they are written as an attribute. JSON writes every
// block that way, and Terragrunt allows it for remote_state in HCL too.
func sections(body hcl.Body, name string) (found []section) {
	// the error only complains about blocks; the attributes are still returned
	attributes, _ := body.JustAttributes()
	if attributes[name] != nil {
		found = objectsIn(attributes[name].Expr)
	}
	native, isNative := body.(*hclsyntax.Body)
	if !isNative {
		return found
	}
	for _, block := range native.Blocks {
		if block.Type != name {
			continue
		}
		s := section{}
		for _, nested := range block.Body.Blocks {
			s[nested.Type] = nil
		}
		for key, a := range block.Body.Attributes {
			s[key] = a.Expr
		}
		found = append(found, s)
	}
	return found
}

// objectsIn reads an object, or a list of objects. Any other expression gives an empty section.
func objectsIn(expr hcl.Expression) (found []section) {
	objects, diags := hcl.ExprList(expr)
	if diags.HasErrors() {
		objects = []hcl.Expression{expr}
	}
	for _, object := range objects {
		s := section{}
		pairs, _ := hcl.ExprMap(object)
		for _, pair := range pairs {
			s[hclfile.Literal(pair.Key)] = pair.Value
		}
		found = append(found, s)
	}
	return found
}

// isSameFolder reports whether a source is known to name dir itself, as "." and "..//prod" may.
func isSameFolder(dir string, source hcl.Expression) bool {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return false
	}
	ownDir := function.New(&function.Spec{
		Type: function.StaticReturnType(cty.String),
		Impl: func([]cty.Value, cty.Type) (cty.Value, error) { return cty.StringVal(dir), nil },
	})
	path, isKnown := hclfile.Text(source, map[string]function.Function{"get_terragrunt_dir": ownDir})
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	return isKnown && filepath.Clean(path) == dir
}
