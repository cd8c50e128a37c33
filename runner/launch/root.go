package launch

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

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
	// Outputs names the module's outputs to keep, which must not be sensitive. Without names all
	// are kept as one sensitive output, "module", since only the image knows what they are called.
	Outputs []string
}

// Files renders the root. Equal roots give equal bytes. It fails if a value is not JSON.
func (r Root) Files() (map[string][]byte, error) {
	type block = map[string]any
	call, variables := block{"source": cmp.Or(r.Source, naming.ModulePath)}, block{}
	for _, name := range slices.AppendSeq(slices.Clone(r.Declared), maps.Keys(r.Variables)) {
		variables[name], call[name] = block{}, "${var."+name+"}"
	}
	outputs := block{}
	for _, name := range r.Outputs {
		outputs[name] = block{"value": "${module." + naming.ModuleCall + "." + name + "}"}
	}
	if len(outputs) == 0 {
		outputs["module"] = block{"value": "${module." + naming.ModuleCall + "}", "sensitive": true}
	}
	root := block{"terraform": block{"backend": block{"kubernetes": block{}}}, "module": block{naming.ModuleCall: call}, "output": outputs}
	if len(variables) > 0 {
		root["variable"] = variables
	}
	main, _ := json.MarshalIndent(root, "", "  ") // cannot fail for strings and a bool
	files := map[string][]byte{"main.tf.json": main}
	if len(r.Variables) > 0 {
		values, err := json.Marshal(r.Variables)
		if err != nil {
			return nil, fmt.Errorf("render the variables: %w", err)
		}
		files["terraform.tfvars.json"] = values
	}
	return files, nil
}
