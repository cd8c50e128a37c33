package launch

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/captf/captf-runner/internal/text/stablejson"
	"github.com/captf/captf-runner/runner/naming"
)

// Root describes a root module that only calls the module in the image.
type Root struct {
	// Source is the module's path in the image. Empty means naming.ModulePath.
	Source string
	// Variables has values for the module's variables. They are data: "${" in one is not evaluated.
	Variables map[string]json.RawMessage
	// Declared names further variables, whose values come from the [Template].
	Declared []string
	// Outputs names the module's outputs that the root passes on. The runner marks an output as sensitive if the module
	// declares it so. If neither Outputs nor SensitiveOutputs names any, all outputs are passed on as one sensitive
	// output, naming.ModuleOutput, since their names are only known inside the image.
	Outputs []string
	// SensitiveOutputs names further outputs, which are sensitive whatever the module declares.
	SensitiveOutputs []string
}

const (
	mainFile    = "main.tf.json"
	wholeModule = "${module." + naming.ModuleCall + "}"
)

// Files renders the root. Equal roots give equal bytes. It fails if a value is not JSON.
func (r Root) Files() (map[string][]byte, error) {
	type block = map[string]any
	call := block{"source": cmp.Or(r.Source, naming.ModulePath)}
	variables := block{}
	for _, name := range slices.AppendSeq(slices.Clone(r.Declared), maps.Keys(r.Variables)) {
		variables[name] = block{}
		call[name] = "${var." + name + "}"
	}
	outputs := block{}
	for _, name := range slices.Concat(r.Outputs, r.SensitiveOutputs) {
		output := block{"value": "${module." + naming.ModuleCall + "." + name + "}"}
		outputs[name] = output
		if slices.Contains(r.SensitiveOutputs, name) {
			output["sensitive"] = true
		}
	}
	if len(outputs) == 0 {
		outputs[naming.ModuleOutput] = block{"value": wholeModule, "sensitive": true}
	}
	root := block{"terraform": block{"backend": block{"kubernetes": block{}}}, "module": block{naming.ModuleCall: call}, "output": outputs}
	if len(variables) > 0 {
		root["variable"] = variables
	}
	main, _ := json.MarshalIndent(root, "", "  ") // cannot fail for strings and a bool
	files := map[string][]byte{mainFile: main}
	if len(r.Variables) > 0 {
		values, err := stablejson.Marshal(r.Variables) // other bytes would make an apply due
		if err != nil {
			return nil, fmt.Errorf("render the variables: %w", err)
		}
		files["terraform.tfvars.json"] = values
	}
	return files, nil
}

// checkSource returns an error if a template names a module, and the rendered root still calls the default one.
func checkSource(files map[string][]byte, module string) error {
	r, isRendered := RenderedRoot(files)
	if isRendered && r.Source == naming.ModulePath && module != "" && path.Clean(module) != r.Source {
		return fmt.Errorf("job template: Module is %s, but the rendered root calls %s: set Root.Source to the same path", module, r.Source)
	}
	return nil
}

// RenderedRoot returns the Root that files were rendered from, with all variables as Declared. It
// returns false for a root that someone has written.
//
// It is exported only for the captf command.
func RenderedRoot(files map[string][]byte) (r Root, ok bool) {
	var main struct {
		Module   map[string]struct{ Source string }
		Variable map[string]struct{}
		Output   map[string]struct {
			Value     string
			Sensitive bool
		}
	}
	if json.Unmarshal(files[mainFile], &main) != nil {
		return Root{}, false
	}
	r = Root{Source: main.Module[naming.ModuleCall].Source, Declared: slices.Sorted(maps.Keys(main.Variable))}
	for _, name := range slices.Sorted(maps.Keys(main.Output)) {
		output := main.Output[name]
		switch {
		case output.Value == wholeModule:
		case output.Sensitive:
			r.SensitiveOutputs = append(r.SensitiveOutputs, name)
		default:
			r.Outputs = append(r.Outputs, name)
		}
	}
	again, _ := r.Files() // cannot fail without values
	return r, bytes.Equal(again[mainFile], files[mainFile])
}
