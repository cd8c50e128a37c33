package cli

import "github.com/captf/captf-runner/runner/root"

// mayHaveOwnBackend reports whether the root may say where its state is. If so, the runner decides.
func (o *options) mayHaveOwnBackend() bool {
	if o.dir == "" {
		return o.root != "" // only the runner sees that
	}
	module, err := root.Scan(o.dir)
	if err != nil || module.Backend == nil { // an error is reported when the files are read
		return false
	}
	constants, others := module.Backend.Settings(o.dir)
	return module.Backend.Type != "kubernetes" || constants["secret_suffix"] != "" || len(others) > 0
}
