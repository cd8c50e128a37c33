package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// PreferMirror adds a filesystem mirror as the first source of providers to the CLI configuration that
// [Root.WriteCLIConfig] wrote. It returns the text of the sources that the configuration had before, or "" if it had
// none and so used the registries.
func (r *Root) PreferMirror(mirror string) (sources string, _ error) {
	config, err := os.ReadFile(r.dir.CLIConfig())
	if err != nil {
		return "", failure.Workdir(err)
	}
	if config, sources, err = withFirstSource(config, mirror); err != nil {
		return "", failure.Usagef("--cli-config %s: %w", r.CLIConfig, err)
	}
	if err := os.WriteFile(r.dir.CLIConfig(), config, 0o600); err != nil {
		return "", failure.Workdir(err)
	}
	return sources, nil
}

var errNoBlock = errors.New(installation + " is not a block")

func withFirstSource(config []byte, mirror string) (_ []byte, sources string, _ error) {
	if bytes.HasPrefix(bytes.TrimSpace(config), []byte("{")) {
		return withFirstSourceJSON(config, mirror)
	}
	method := fmt.Sprintf("\n  filesystem_mirror {\n    path = %q\n  }\n", mirror)
	tokens, _ := hclsyntax.LexConfig(config, "", hcl.InitialPos)
	name := slices.IndexFunc(tokens, func(t hclsyntax.Token) bool { return string(t.Bytes) == installation })
	if name < 0 {
		return fmt.Appendf(config, "\n%s {%s  direct {}\n}\n", installation, method), "", nil
	}
	start, depth := 0, 0
	for _, t := range tokens[name:] {
		switch t.Type {
		case hclsyntax.TokenOBrace:
			if depth++; depth == 1 {
				start = t.Range.End.Byte
			}
		case hclsyntax.TokenCBrace:
			if depth--; depth == 0 {
				return slices.Concat(config[:start], []byte(method), config[start:]), string(config[start:t.Range.End.Byte]), nil
			}
		}
	}
	return nil, "", errNoBlock
}

func withFirstSourceJSON(config []byte, mirror string) (_ []byte, sources string, _ error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(config, &members); err != nil {
		return nil, "", err
	}
	block := members[installation]
	if sources = string(block); block == nil {
		block = []byte(`{"direct": [{}]}`)
	}
	// The order of the JSON members matters, so edit the block as text.
	before, methods, ok := bytes.Cut(block, []byte("{"))
	if !ok {
		return nil, "", errNoBlock
	}
	if !bytes.HasPrefix(bytes.TrimSpace(methods), []byte("}")) {
		methods = append([]byte(","), methods...)
	}
	path, _ := json.Marshal(mirror) // cannot fail for a string
	members[installation] = fmt.Appendf(nil, `%s{"filesystem_mirror": [{"path": %s}]%s`, before, path, methods)
	config, err := json.Marshal(members)
	return config, sources, err
}
