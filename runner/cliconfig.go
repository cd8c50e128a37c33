package runner

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/runner/redact"
)

// writeCLIConfig writes the CLI configuration for all steps.
func (r *run) writeCLIConfig() error {
	mirror, err := r.opts.mirror()
	if err != nil {
		return err
	}
	config := []byte("disable_checkpoint = true")
	if r.opts.CLIConfig != "" {
		if config, err = readInput(r.opts.CLIConfig); err != nil {
			return usagef("--cli-config: %w: name a readable file", err)
		}
		r.redact.Add(redact.FromSettings(string(config))...)
		r.inputs.private = append(r.inputs.private, r.work.cliConfig())
	}
	if config, r.report.Image.ProvidersMirror, err = withMirror(config, mirror); err != nil {
		return usagef("--cli-config %s: %w", r.opts.CLIConfig, err)
	}
	if mirror != "" && !r.report.Image.ProvidersMirror {
		r.log.Info("--cli-config says where providers come from, so --providers is not added to it", "providers", mirror)
	}
	if err := os.WriteFile(r.work.cliConfig(), config, 0o600); err != nil {
		return workdirError(err)
	}
	return nil
}

const installation = "provider_installation"

// withMirror makes the mirror, unless it is empty, the only source of providers in a CLI
// configuration. One that names its own sources stays as it is: the runtimes allow one such block.
func withMirror(config []byte, mirror string) (_ []byte, added bool, _ error) {
	config = bytes.TrimPrefix(config, []byte("\ufeff")) // a runtime would ignore the whole file
	if bytes.HasPrefix(bytes.TrimSpace(config), []byte("{")) {
		return withMirrorJSON(config, mirror)
	}
	// The file is in HCL 1, of which today's parser accepts only a part. The words are the same.
	tokens, _ := hclsyntax.LexConfig(config, "", hcl.InitialPos)
	if mirror == "" || slices.ContainsFunc(tokens, func(t hclsyntax.Token) bool { return string(t.Bytes) == installation }) {
		return config, false, nil
	}
	const block = "\n%s {\n  filesystem_mirror {\n    path    = %q\n    include = [\"*/*/*\"]\n  }\n}\n"
	return fmt.Appendf(config, block, installation, mirror), true, nil
}

func withMirrorJSON(config []byte, mirror string) (_ []byte, added bool, _ error) {
	var members map[string]json.RawMessage
	if json.Unmarshal(config, &members) != nil {
		return nil, false, errors.New("it starts with { but is not valid JSON")
	}
	if mirror == "" || members[installation] != nil {
		return config, false, nil
	}
	path, _ := json.Marshal(mirror) // cannot fail for a string
	members[installation] = fmt.Appendf(nil, `{"filesystem_mirror": [{"path": %s, "include": ["*/*/*"]}]}`, path)
	config, err := json.Marshal(members)
	return config, true, err
}
