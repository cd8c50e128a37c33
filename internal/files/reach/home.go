package reach

import (
	"bytes"
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/root"
)

// Home lists the paths below ~ that appear literally in modules. Each starts with ~/. Computed paths are not found.
type Home struct {
	Paths  []string // whole strings, and the patterns of a fileset of ~ itself
	Words  []string // parts of a string, such as a command
	Listed []string // the folders whose files a fileset lists
}

// AddModule adds the paths that the module in dir names. It skips files that it cannot read or parse, which the runtime
// reports. The argument given maps each variable that has a value to the strings and numbers in that value. The
// defaults of those variables are skipped too.
func (h *Home) AddModule(dir string, given map[string][]string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if !root.IsConfig(entry.Name()) {
			continue
		}
		src, err := hclfile.Read(filepath.Join(dir, entry.Name()))
		if err != nil || !bytes.Contains(src, []byte("~")) {
			continue
		}
		blankDefaults(src, entry.Name(), given)
		body, _ := hclfile.Parse(src, entry.Name())
		if native, ok := body.(*hclsyntax.Body); ok {
			h.addBody(native)
		} else {
			h.addJSON(src)
		}
	}
}

// blankDefaults hides the defaults that the run does not use from the search for paths. If a variable has a given
// value, a default such as "~/.kube/config" is never read. So each ~ in that default is overwritten in src by a space.
func blankDefaults(src []byte, file string, given map[string][]string) {
	body, _ := hclfile.Parse(src, file)
	top, _, _ := body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "variable", LabelNames: []string{"name"}}}})
	for _, block := range top.Blocks {
		leaves, isGiven := given[block.Labels[0]]
		// With nullable = false, a given null falls back on the default.
		if a := hclfile.Argument(block.Body, "nullable"); a != nil && len(leaves) == 0 {
			nullable, _ := a.Value(nil)
			isGiven = isGiven && nullable.RawEquals(cty.True)
		}
		if a := hclfile.Argument(block.Body, "default"); a != nil && isGiven {
			text := a.Range().SliceBytes(src)
			copy(text, bytes.ReplaceAll(text, []byte("~"), []byte(" ")))
		}
	}
}

// AddPath adds a path if it is below ~.
func (h *Home) AddPath(name string) {
	if isBelowHome(name) {
		h.Paths = append(h.Paths, path.Clean(name))
	}
}

// addText adds the paths in a text, which may be a command.
func (h *Home) addText(text string) {
	// Try the whole text too, since a path may have spaces. A command that is mistaken for a path names no file.
	h.AddPath(text)
	for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return strings.ContainsRune(" \t\r\n\"'=:;,()<>|&", c) }) {
		if word != text && isBelowHome(word) {
			h.Words = append(h.Words, path.Clean(word))
		}
	}
}

func isBelowHome(name string) bool {
	return strings.HasPrefix(name, "~/") && strings.HasPrefix(path.Clean(name), "~/")
}

func (h *Home) addBody(body *hclsyntax.Body) {
	for name, attribute := range body.Attributes {
		if name != "description" && name != "error_message" { // those are prose
			hclsyntax.VisitAll(attribute.Expr, h.addNode)
		}
	}
	for _, block := range body.Blocks {
		isInSecrets := block.Type == "backend" && slices.Contains(block.Labels, "kubernetes")
		if !isInSecrets { // the runner expands the ~ of that backend's kubeconfig
			h.addBody(block.Body)
		}
	}
}

// addJSON adds the paths in a JSON configuration file, reading each string as a template.
func (h *Home) addJSON(src []byte) {
	tokens := json.NewDecoder(bytes.NewReader(src))
	for token, err := tokens.Token(); err == nil; token, err = tokens.Token() {
		text, _ := token.(string)
		if template, diags := hclsyntax.ParseTemplate([]byte(text), "", hcl.InitialPos); !diags.HasErrors() {
			hclsyntax.VisitAll(template, h.addNode)
		}
	}
}

func (h *Home) addNode(node hclsyntax.Node) hcl.Diagnostics {
	switch e := node.(type) {
	case *hclsyntax.LiteralValueExpr, *hclsyntax.TemplateExpr:
		h.addText(literal(e.(hclsyntax.Expression)))
	case *hclsyntax.FunctionCallExpr:
		if e.Name != "fileset" || len(e.Args) != 2 {
			break
		}
		pattern := literal(e.Args[1])
		if wild := strings.IndexAny(pattern, "*?[{"); wild >= 0 {
			pattern = pattern[:wild]
		}
		if base := literal(e.Args[0]); base != "" && isBelowHome(base+"/"+path.Dir(pattern)) {
			h.Listed = append(h.Listed, path.Join(base, path.Dir(pattern)))
		} else if path.Clean(base) == "~" {
			h.AddPath("~/" + literal(e.Args[1]))
		}
	}
	return nil
}

// keepingTilde has a pathexpand that returns its argument, so that the ~ stays.
var keepingTilde = map[string]function.Function{"pathexpand": hclfile.OnString(func(path string) string { return path })}

// literal returns the value of a string that needs no other function and no variable, or else "".
func literal(e hclsyntax.Expression) string {
	text, _ := hclfile.Text(e, keepingTilde)
	return text
}
