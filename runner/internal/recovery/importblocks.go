package recovery

import (
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// importFiles returns the configuration files that make a plan import the offers, by file name. The argument declared
// has the local names in the root module's required_providers, and the argument installed has the sources of all
// installed providers.
func importFiles(offers []*attempt, declared, installed []string) map[string][]byte {
	type block struct {
		To       string          `json:"to"`
		ID       string          `json:"id,omitempty"`
		Identity json.RawMessage `json:"identity,omitempty"`
	}
	type requirement struct {
		Source string `json:"source"`
	}
	var blocks []block
	required := map[string]requirement{}
	for _, a := range offers {
		b := block{To: a.address, Identity: json.RawMessage(address.Literal(string(a.offer.Identity)))}
		if len(b.Identity) == 0 {
			b.ID = address.Literal(a.offer.ImportID)
		}
		blocks = append(blocks, b)
		name, _, _ := strings.Cut(address.Type(a.address), "_")
		if !slices.Contains(declared, name) && sourceFor(name, installed) != "" {
			required[name] = requirement{sourceFor(name, installed)}
		}
	}
	files := map[string][]byte{}
	if len(blocks) > 0 {
		files["imports.tf.json"], _ = json.Marshal(map[string][]block{"import": blocks}) // cannot fail for what was read as JSON
	}
	// A module may have only one required_providers block, so this one goes into an override file.
	if len(required) > 0 {
		files["providers_override.tf.json"], _ = json.Marshal(map[string]map[string]map[string]requirement{"terraform": {"required_providers": required}})
	}
	return files
}

// sourceFor returns the source to declare for the provider name that an import block implies, or "" if no declaration
// is needed. Some runtimes take an undeclared name for hashicorp/NAME, even if the resource is in a module that
// requires another provider. They then fail, because the lock file lacks that provider. Declaring any installed
// provider avoids the error, since the import uses the resource's own provider anyway.
func sourceFor(name string, installed []string) (source string) {
	for _, candidate := range installed {
		switch {
		case strings.HasSuffix(candidate, "/hashicorp/"+name) || name == "terraform":
			return ""
		case source == "" || path.Base(candidate) == name:
			source = candidate
		}
	}
	return source
}
