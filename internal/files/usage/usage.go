// Package usage works out which files a root reads, which programs it starts and how it configures its providers, by
// evaluating its configuration and that of its modules. What only a run can know stays unknown, and is reported as such.
package usage

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/passenv"
)

// Read is a place where the configuration reads files.
type Read struct {
	// Where is the file and line.
	Where string
	// Path is the file, or the directory of Glob. It is absolute, and empty if it is not known.
	Path string
	// Glob has the pattern of a listing, as for fileset. It is empty for one file. If Path is not known,
	// Glob matches the end of each path that may be read.
	Glob string
	// Excludes has patterns like Glob for the files and directories that a listing skips.
	Excludes []string
	// Guessed is true if only a part of Glob is known, so that it may match more than the listing finds.
	Guessed bool
	// Silent is true if a missing file gives another result instead of an error.
	Silent bool
	// Fixed is true if the configuration has Path as an absolute path, which means another place in a Job.
	Fixed bool
}

// Usage is what a root module does with the files and folders on this machine.
type Usage struct {
	Reads []Read
	// Values has the paths outside the root that arguments of resources and modules may mean.
	Values []string
	// Handed has the paths that are passed as arguments to modules that are not on this machine.
	Handed []string
	// Passed has the directories that paths such as ../prod/a lead through. A Job must have them under the same names.
	Passed []string
	// Name is true if the configuration can see the name of the root's folder.
	Name bool
	// Splits is true if the configuration takes the path of the root's folder apart, and so sees the names of all
	// folders above it.
	Splits bool
	// Archives is true if the configuration has an archive_file, which packs files with their permissions.
	Archives bool
	// Workspace is true if the configuration uses terraform.workspace.
	Workspace bool
	// Programs is true if the configuration starts a program, which may read any file.
	Programs bool
	// Remote is true if the configuration calls a module from elsewhere. That module may do any of the above, and is
	// examined only if it is among [Source.Installed].
	Remote bool
	// Commands has the programs that external data sources and local-exec provisioners start.
	Commands []Command
	// Providers has the configurations of providers.
	Providers []*Provider

	names names
}

// Source is a root module with its inputs.
type Source struct {
	// Dir is absolute.
	Dir string
	// The root's own variables files override those in Environment, and those in Variables override both. A later file
	// overrides an earlier one.
	Environment, Variables []root.VarFile
	// Unknown has the names of further variables that the environment may set. A name may end in *.
	Unknown []string
	// Installed has the modules that init has downloaded, if it has run.
	Installed root.Tree
}

// Of examines a root module and the modules that it calls. It parses each file once.
func Of(from Source) (*Usage, error) {
	given, err := rootValues(from)
	if err != nil {
		return nil, err
	}
	w := &walker{Usage: &Usage{names: newNames()}, root: from.Dir, installed: from.Installed, modules: map[string]*module{}}
	w.functions = w.newFunctions()
	err = w.visit(&scope{dir: from.Dir, argument: func(name string) (cty.Value, bool) {
		value, isGiven := given[name]
		if isGiven {
			return value, true
		}
		return cty.DynamicVal, slices.ContainsFunc(from.Unknown, func(pattern string) bool { return passenv.Match(pattern, name) })
	}})
	return w.Usage, err
}

type walker struct {
	*Usage
	root      string
	installed root.Tree
	modules   map[string]*module
	functions map[string]function.Function
}

// visit examines one call of a module.
func (w *walker) visit(s *scope) (err error) {
	for caller := s.caller; caller != nil; caller = caller.caller {
		if caller.dir == s.dir { // the runtime reports the cycle
			return nil
		}
	}
	s.walker, s.known = w, map[string]cty.Value{}
	if s.module, err = w.module(s.dir); err != nil {
		return err
	}
	for _, body := range s.module.bodies {
		s.examine(body, "")
	}
	s.addProviders()
	s.addCommands()
	for _, name := range slices.Sorted(maps.Keys(s.module.calls)) {
		if err := s.call(name); err != nil {
			return err
		}
	}
	return nil
}

func (s *scope) call(name string) error {
	arguments := s.module.calls[name]
	called := &scope{caller: s, path: append(slices.Clip(s.path), name), isDownloaded: s.isDownloaded}
	called.argument = func(name string) (cty.Value, bool) {
		if arguments[name] == nil {
			return cty.NilVal, false
		}
		return s.eval(arguments[name].Expr), true
	}
	value, _ := called.argument("source")
	source, _ := text(value)
	if strings.HasPrefix(source, "./") || strings.HasPrefix(source, "../") {
		called.dir = filepath.Join(s.dir, source)
		return s.visit(called)
	}
	s.Remote = s.Remote || !filepath.IsAbs(source) // an absolute source is a module in the image
	s.names.isPartial = true
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		if name != "source" {
			s.Handed = append(s.Handed, s.paths(s.eval(arguments[name].Expr), mayBePath)...)
		}
	}
	if called.dir, called.isDownloaded = s.installed[strings.Join(called.path, ".")]; !called.isDownloaded {
		return nil
	}
	return s.visit(called)
}

// examine records the reads in the body of a block. kind is the resource type for a resource or a data source, and the
// block's type for any other block.
func (s *scope) examine(body *hclsyntax.Body, kind string) {
	for _, name := range slices.Sorted(maps.Keys(body.Attributes)) {
		a := body.Attributes[name]
		hclsyntax.Walk(a.Expr, &calls{scope: s})
		s.addNames(kind, a)
		switch {
		case kind == "archive_file" && name == "source_dir":
			s.addListing(a.Range(), a.Expr, &hclsyntax.LiteralValueExpr{Val: cty.StringVal("**")}, s.excludes(body))
		case kind != "locals" && name != "description" && (kind != "module" || name != "source"):
			value := s.eval(a.Expr)
			s.Values = append(s.Values, s.paths(value, leadsOut)...)
			s.addArgument(kind, a, value)
		}
	}
	for _, block := range body.Blocks {
		inner := block.Type
		if (inner == "data" || inner == "resource") && len(block.Labels) > 0 {
			inner = block.Labels[0]
		}
		s.Archives = s.Archives || inner == "archive_file"
		// a file that a validation misses causes an error, so it is not missed silently
		if block.Type == "variable" {
			continue
		}
		for _, instance := range s.instances(block.Type, block.Body) {
			instance.examine(block.Body, inner)
		}
	}
}

// excludes returns the patterns in the argument excludes of an archive_file, as far as they are known.
func (s *scope) excludes(archive *hclsyntax.Body) (patterns []string) {
	a := archive.Attributes["excludes"]
	if a == nil {
		return nil
	}
	for _, leaf := range cty.DeepValues(s.eval(a.Expr)) {
		pattern, whole := text(leaf)
		if whole && pattern == path.Clean(pattern) { // for the provider, ./a and a/ match nothing
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}

// calls walks an expression, and records the calls of functions that read files.
type calls struct {
	*scope
	catching int // how many calls of try and can are around this place
}

func catches(node hclsyntax.Node) bool {
	call, ok := node.(*hclsyntax.FunctionCallExpr)
	return ok && (call.Name == "try" || call.Name == "can")
}

func (c *calls) Enter(node hclsyntax.Node) hcl.Diagnostics {
	if catches(node) {
		c.catching++
	}
	call, ok := node.(*hclsyntax.FunctionCallExpr)
	if !ok || len(call.Args) == 0 {
		return nil
	}
	name := strings.TrimPrefix(call.Name, "core::")
	switch {
	case name == "fileset":
		c.addListing(call.Range(), call.Args[0], call.Args[len(call.Args)-1], nil)
	case name == "templatefile":
		c.addTemplate(call.Args[0])
		c.addFile(call.Range(), call.Args[0], c.catching > 0)
	case strings.HasPrefix(name, "file"):
		c.addFile(call.Range(), call.Args[0], name == "fileexists" || c.catching > 0)
	case name == "split" || name == "regex" || name == "regexall":
		start, _ := text(c.eval(call.Args[len(call.Args)-1]))
		c.Splits = c.Splits || strings.HasPrefix(start, here)
	}
	return nil
}

func (c *calls) Exit(node hclsyntax.Node) hcl.Diagnostics {
	if catches(node) {
		c.catching--
	}
	return nil
}

// addTemplate records the reads in a template.
func (s *scope) addTemplate(file hcl.Expression) {
	written, whole := text(s.eval(file))
	path, fixed := s.locate(written)
	if info, err := os.Stat(path); err != nil || !whole || fixed || !info.Mode().IsRegular() {
		s.names.isPartial = true
		return
	}
	src, _ := s.read(path) // packing it reports the error
	s.addUnparsed(path, src)
	if readsFile().Match(src) {
		s.names.isPartial, s.names.roams = true, true
	}
}

func (s *scope) addFile(at hcl.Range, file hcl.Expression, silent bool) {
	start, whole := text(s.eval(file))
	read := Read{Where: s.where(at), Silent: silent}
	switch {
	case whole && start == "":
	case !whole && !silent:
		s.names.ends[s.end(file)] = true
		s.addUnlocated(file, start)
	case whole:
		read.Path, read.Fixed = s.resolve(start)
		s.Reads = append(s.Reads, read)
	default:
		dir, name := path.Split(start)
		if start != "" {
			read.Path, read.Fixed = s.resolve(dir)
		}
		s.addPartlyKnown(read, name, s.end(file))
	}
}

func (s *scope) addListing(at hcl.Range, dir, pattern hcl.Expression, excludes []string) {
	place := s.eval(dir)
	if place.IsKnown() && place.IsNull() {
		return
	}
	start, knownDir := text(place)
	glob, knownGlob := text(s.eval(pattern))
	end := s.end(pattern)
	switch {
	case knownDir:
		start = cmp.Or(start, ".") + "/" + glob
	case knownGlob:
		end = s.end(dir) + "/" + glob
	}
	fixed := start[:strings.IndexAny(start+"*", "*?[{")]
	fixed = fixed[:strings.LastIndexByte(fixed, '/')+1]
	// A downloaded module often has listings that its inputs turn off, so none of them is sure to be made.
	read := Read{Where: s.where(at), Silent: true, Guessed: s.isDownloaded}
	read.Path, read.Fixed = s.resolve(fixed)
	if knownDir && knownGlob {
		read.Glob, read.Excludes = start[len(fixed):], excludes
		s.Reads = append(s.Reads, read)
		return
	}
	// An unknown directory right behind path.module may well begin with "..".
	if !knownDir && (fixed == "" || read.Path == s.dir || read.Path == s.root) {
		read.Path = ""
	}
	for _, exclude := range excludes {
		read.Excludes = append(read.Excludes, start[len(fixed):]+"*"+s.end(dir)+"/"+exclude)
	}
	s.addPartlyKnown(read, start[len(fixed):], end)
}

// addPartlyKnown records a read whose path is only partly known: it is below read.Path, and has this start and this
// end. If read.Path is merely a parent directory of the root module, the path counts as unknown.
func (s *scope) addPartlyKnown(read Read, start, end string) {
	if strings.Contains(end, "..") {
		read.Path, end = "", ""
	}
	if !read.Fixed && strings.HasPrefix(s.root, strings.TrimSuffix(read.Path, "/")+string(filepath.Separator)) {
		read.Path = ""
	}
	read.Glob, read.Guessed = "*"+end, true
	if read.Path != "" { // the unknown part may have slashes
		read.Glob = start + "{,*/**/}" + read.Glob
	}
	s.Reads = append(s.Reads, read)
}

func leadsOut(written string) bool {
	return strings.Contains(written, "../") || strings.Contains(written, "/..") || strings.HasPrefix(written, here)
}

func mayBePath(written string) bool {
	return strings.Contains(written, "/") || written == "." || written == ".."
}

// paths treats the strings in a value as paths, and returns where they lead on this machine. It takes only the strings
// that the function accept returns true for, and skips absolute paths that are not derived from the root's directory.
func (s *scope) paths(value cty.Value, accept func(string) bool) (found []string) {
	for _, leaf := range cty.DeepValues(value) {
		written, whole := text(leaf)
		if !whole || !accept(written) {
			continue
		}
		if path, fixed := s.locate(written); !fixed {
			found = append(found, path)
		}
	}
	return found
}

// locate returns the place on this machine that a path means to a runtime that works in the root module's directory.
// fixed is true for a path that does not depend on that directory, and so means another place in a Job: one that is
// written as an absolute path, or starts with ~.
func (w *walker) locate(written string) (path string, fixed bool) {
	if rest, derived := strings.CutPrefix(written, here); derived {
		return filepath.Clean(cmp.Or(rest, "/")), false
	}
	if rest, inHome := strings.CutPrefix(written, "~"); inHome {
		home, _ := os.UserHomeDir()
		return filepath.Join(cmp.Or(home, "~"), rest), true
	}
	if filepath.IsAbs(written) {
		return filepath.Clean(written), true
	}
	return filepath.Join(w.root, written), false
}

// resolve is like locate, and records the directories that a path like ../prod/a leads through.
func (w *walker) resolve(written string) (path string, fixed bool) {
	path, fixed = w.locate(written)
	if last := strings.LastIndex(written, "../"); last >= 0 && !fixed {
		highest, _ := w.locate(written[:last+2])
		w.Passed = append(w.Passed, highest)
	}
	return path, fixed
}

func (w *walker) where(at hcl.Range) string {
	name, _ := filepath.Rel(w.root, at.Filename) // both are absolute
	return fmt.Sprintf("%s:%d", filepath.ToSlash(name), at.Start.Line)
}
