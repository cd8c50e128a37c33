package usage

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// module is the configuration in one directory, as either runtime reads it.
type module struct {
	locals           hcl.Attributes
	variables, calls map[string]hcl.Attributes // the arguments of each block, by its name
	blocks           hcl.Blocks                // the other blocks of [schema]
	bodies           []*hclsyntax.Body         // the bodies of the files that are not JSON
}

var schema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "variable", LabelNames: []string{"name"}}, {Type: "module", LabelNames: []string{"name"}}, {Type: "locals"},
	{Type: "terraform"}, {Type: "provider", LabelNames: []string{"name"}}, {Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "data", LabelNames: []string{"type", "name"}}, {Type: "ephemeral", LabelNames: []string{"type", "name"}},
	{Type: "check", LabelNames: []string{"name"}},
}}

// WorkspaceName matches an expression that reads the name of the selected workspace.
var WorkspaceName = lazyregexp.New(`\b(terraform|tofu)\.workspace\b`)

var (
	seesName    = lazyregexp.New(`\bpath\.cwd\b|\babspath\(`)
	runsProgram = lazyregexp.New(`\blocal-exec\b|\bdata\s+"?external\b|"external"\s*:\s*[{\[]|"shell_script"|\blocal_command\b|\bpostrender\b`)
	onlySleeps  = lazyregexp.New(`"local-exec"\s*\{\s*command\s*=\s*"sleep \w+"\s*\}`) // a common way to wait, which reads no file
	readsFile   = lazyregexp.New(`file\w*\(`)
	silentRead  = lazyregexp.New(`\b(fileset|fileexists)\(|"archive_file"|\b(try|can)\(.*file\w*\(`)
)

func (w *walker) module(dir string) (*module, error) {
	if m := w.modules[dir]; m != nil {
		return m, nil
	}
	m := &module{locals: hcl.Attributes{}, variables: map[string]hcl.Attributes{}, calls: map[string]hcl.Attributes{}}
	w.modules[dir] = m
	for _, name := range configFiles(dir) {
		path := filepath.Join(dir, name)
		src, err := w.read(path)
		if err != nil {
			return nil, err
		}
		w.Workspace = w.Workspace || WorkspaceName().Match(src)
		w.Name = w.Name || seesName().Match(src)
		w.Programs = w.Programs || runsProgram().Match(onlySleeps().ReplaceAll(src, nil))
		body := parse(src, path)
		m.add(body)
		native, isNative := body.(*hclsyntax.Body)
		if isNative {
			m.bodies = append(m.bodies, native)
			continue
		}
		w.addUnparsed(path, src)
		w.names.isPartial = true
	}
	return m, nil
}

// maxText is the size in bytes up to which a file is searched.
const maxText = 64 << 20

// read returns the text of a configuration file or a template. A file that is too large for that may do anything.
func (w *walker) read(path string) ([]byte, error) {
	if info, err := os.Stat(path); err != nil || info.Size() <= maxText {
		return os.ReadFile(path)
	}
	w.Workspace, w.Name, w.Programs = true, true, true
	w.addUnknownRead(path, 1)
	return nil, nil
}

// parse returns an empty body for a file that is invalid, too large or nested too deeply.
func parse(src []byte, path string) hcl.Body {
	if len(src) > hclfile.MaxSize || hclfile.TooDeep(src) {
		return hcl.EmptyBody()
	}
	body, diags := hclfile.Parse(src, path)
	if diags.HasErrors() {
		return hcl.EmptyBody()
	}
	return body
}

// addUnparsed handles a file whose expressions are not evaluated, such as JSON or a template. If its text seems to call
// a function that ignores missing files, it records a read with an unknown path.
func (w *walker) addUnparsed(path string, src []byte) {
	if at := silentRead().FindIndex(src); at != nil {
		w.addUnknownRead(path, 1+bytes.Count(src[:at[0]], []byte("\n")))
	}
}

func (w *walker) addUnknownRead(path string, line int) {
	w.Reads = append(w.Reads, Read{Where: w.where(hcl.Range{Filename: path, Start: hcl.Pos{Line: line}}), Glob: "*", Silent: true})
}

// configFiles returns the configuration files in dir, the override files last. A missing directory has none: the runtime
// reports that.
func configFiles(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if name := entry.Name(); root.IsConfig(name) {
			if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.Mode().IsRegular() {
				names = append(names, name)
			}
		}
	}
	return hclfile.OverridesLast(names)
}

func (m *module) add(body hcl.Body) {
	content, _, _ := body.PartialContent(schema)
	for _, block := range content.Blocks {
		attributes, _ := block.Body.JustAttributes() // the error is about nested blocks, such as validation
		switch {
		case block.Type == "check": // it may have a data source
			m.add(block.Body)
		case block.Type != "locals" && block.Type != "module" && block.Type != "variable":
			m.blocks = append(m.blocks, block)
		case block.Type == "locals":
			maps.Copy(m.locals, attributes)
		case block.Type == "module" && m.calls[block.Labels[0]] == nil:
			m.calls[block.Labels[0]] = attributes
		case block.Type == "module":
			maps.Copy(m.calls[block.Labels[0]], attributes)
		case m.variables[block.Labels[0]] == nil:
			m.variables[block.Labels[0]] = attributes
		default:
			maps.Copy(m.variables[block.Labels[0]], attributes)
		}
	}
}

// MaxVarFile is the size in bytes up to which a variable file of the root is read.
const MaxVarFile = 64 << 20

// rootValues returns the values that the root's own variable files and the given ones set.
func rootValues(from Source) (map[string]cty.Value, error) {
	entries, err := os.ReadDir(from.Dir)
	if err != nil {
		return nil, err
	}
	var first, auto []root.VarFile
	for _, entry := range entries {
		name := entry.Name()
		if !root.IsAutoLoaded(name) || entry.IsDir() {
			continue
		}
		content, err := textfile.ReadFile(filepath.Join(from.Dir, name), MaxVarFile)
		if err != nil {
			return nil, err
		}
		if strings.Contains(name, ".auto.") {
			auto = append(auto, root.VarFile{Name: name, Content: content})
		} else {
			first = append(first, root.VarFile{Name: name, Content: content})
		}
	}
	return valuesIn(slices.Concat(from.Environment, first, auto, from.Variables)), nil
}

// valuesIn returns the values that variable files set. A later file overrides an earlier one.
func valuesIn(files []root.VarFile) map[string]cty.Value {
	values := map[string]cty.Value{}
	for _, file := range files {
		// Split returns nothing for a file that is unsafe to parse, and the runtime reports the error
		parts, _ := file.Split()
		for name, part := range parts {
			body, _ := hclfile.Parse(part.Content, part.Name)
			attributes, _ := body.JustAttributes()
			if a := attributes[name]; a != nil {
				values[name], _ = a.Expr.Value(nil)
			}
		}
	}
	return values
}
