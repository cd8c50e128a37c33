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
	bodies           []*hclsyntax.Body         // the bodies of the files that are not JSON
}

var schema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "variable", LabelNames: []string{"name"}}, {Type: "module", LabelNames: []string{"name"}}, {Type: "locals"},
}}

var (
	seesName      = lazyregexp.New(`\bpath\.cwd\b|\babspath\(`)
	seesWorkspace = lazyregexp.New(`\b(terraform|tofu)\.workspace\b`)
	runsProgram   = lazyregexp.New(`\blocal-exec\b|\bdata\s+"?external\b|"external"\s*:\s*[{\[]|"shell_script"|\bpostrender\b`)
	onlySleeps    = lazyregexp.New(`"local-exec"\s*\{\s*command\s*=\s*"sleep \w+"\s*\}`) // a common way to wait, which reads no file
	silentRead    = lazyregexp.New(`\b(fileset|fileexists)\(|"archive_file"|\b(try|can)\(.*file\w*\(`)
)

func (w *walker) module(dir string) (*module, error) {
	if m := w.modules[dir]; m != nil {
		return m, nil
	}
	m := &module{locals: hcl.Attributes{}, variables: map[string]hcl.Attributes{}, calls: map[string]hcl.Attributes{}}
	w.modules[dir] = m
	names, unsafe, err := configFiles(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		path := filepath.Join(dir, name)
		src, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		w.Workspace = w.Workspace || seesWorkspace().Match(src)
		w.Name = w.Name || seesName().Match(src)
		w.Programs = w.Programs || runsProgram().Match(onlySleeps().ReplaceAll(src, nil))
		var body hcl.Body = hcl.EmptyBody()
		if !slices.Contains(unsafe, name) {
			body, _ = hclfile.Parse(src, path)
		}
		m.add(body)
		native, isNative := body.(*hclsyntax.Body)
		if isNative {
			m.bodies = append(m.bodies, native)
			continue
		}
		w.addUnparsed(path, src)
	}
	return m, nil
}

// addUnparsed handles a file whose expressions are not evaluated, such as JSON or a template. If its text seems to call
// a function that ignores missing files, it records a read with an unknown path.
func (w *walker) addUnparsed(path string, src []byte) {
	at := silentRead().FindIndex(src)
	if at == nil {
		return
	}
	line := hcl.Pos{Line: 1 + bytes.Count(src[:at[0]], []byte("\n"))}
	w.Reads = append(w.Reads, Read{Where: w.where(hcl.Range{Filename: path, Start: line}), Glob: "*", Silent: true})
}

// configFiles returns the configuration files in dir, the override files last. unsafe names the files that must not be
// parsed, because they are invalid, too large or nested too deeply. A missing directory has no files, and is no error:
// the runtime reports that.
func configFiles(dir string) (names, unsafe []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, nil
	}
	for _, entry := range entries {
		name := entry.Name()
		info, err := os.Stat(filepath.Join(dir, name))
		if err == nil && info.Mode().IsRegular() && root.IsConfig(name) {
			names = append(names, name)
		}
	}
	for _, scan := range []func(string) (*root.Module, error){root.Scan, root.ScanTerraform} {
		scanned, err := scan(dir)
		if err != nil {
			return nil, nil, err
		}
		unsafe = append(unsafe, scanned.Broken...)
	}
	return hclfile.OverridesLast(names), unsafe, nil
}

func (m *module) add(body hcl.Body) {
	content, _, _ := body.PartialContent(schema)
	for _, block := range content.Blocks {
		attributes, _ := block.Body.JustAttributes() // the error is about nested blocks, such as validation
		switch {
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
func rootValues(dir string, given []root.VarFile) (map[string]cty.Value, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var first, auto []root.VarFile
	for _, entry := range entries {
		name := entry.Name()
		if !root.IsAutoLoaded(name) || entry.IsDir() {
			continue
		}
		content, err := textfile.ReadFile(filepath.Join(dir, name), MaxVarFile)
		if err != nil {
			return nil, err
		}
		if strings.Contains(name, ".auto.") {
			auto = append(auto, root.VarFile{Name: name, Content: content})
		} else {
			first = append(first, root.VarFile{Name: name, Content: content})
		}
	}
	values := map[string]cty.Value{}
	for _, file := range slices.Concat(first, auto, given) {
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
	return values, nil
}
