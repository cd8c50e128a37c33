package usage

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/captf/captf-runner/internal/files/subpath"
)

// A provider may take any string for a path, such as the context of an image's build. This file collects all that could
// lead to a file, to prove that nothing does.

type names struct {
	paths     map[string]bool // the places that arguments would mean as paths
	ends      map[string]bool // the known ends of paths whose start is not known
	written   map[string]bool // the last element of each string in the configuration
	isPartial bool            // a module, a file or a template was not evaluated
	roams     bool            // a function reads a file that may be anywhere
}

func newNames() names {
	return names{paths: map[string]bool{}, ends: map[string]bool{}, written: map[string]bool{}}
}

func isExcludes(kind string, a *hclsyntax.Attribute) bool {
	return kind == "archive_file" && a.Name == "excludes"
}

// addNames records the strings that are written in an argument, since its value may be unknown.
func (s *scope) addNames(kind string, a *hclsyntax.Attribute) {
	if isExcludes(kind, a) || a.Name == "description" {
		return
	}
	hclsyntax.VisitAll(a.Expr, func(node hclsyntax.Node) hcl.Diagnostics {
		if literal, ok := node.(*hclsyntax.LiteralValueExpr); ok {
			written, _ := text(literal.Val)
			s.names.written[path.Base(written)] = true
		}
		return nil
	})
}

// addArgument records the value of an argument, if a provider gets it.
func (s *scope) addArgument(kind string, a *hclsyntax.Attribute, value cty.Value) {
	if isExcludes(kind, a) || kind == "module" || kind == "output" {
		return
	}
	if end := s.end(a.Expr); !value.IsKnown() && end != "" {
		s.names.ends[end] = true
	}
	for _, leaf := range cty.DeepValues(value) {
		written, whole := text(leaf)
		if !whole {
			written, _ = path.Split(written)
		}
		if place, fixed := s.locate(written); written != "" && !fixed {
			s.names.paths[place] = true
		}
	}
}

// addUnlocated records that a function reads a file whose path is only partly known. start is the known beginning, or "".
func (s *scope) addUnlocated(file hcl.Expression, start string) {
	dir, _ := path.Split(start)
	place, fixed := s.locate(dir)
	switch {
	case fixed || isArchivePath(file):
	case start == "" || !subpath.Contains(s.root, place) && !subpath.Contains(s.dir, place):
		s.names.roams = true
	case s.end(file) == "":
		s.names.paths[place] = true
	}
}

// isArchivePath reports whether an expression is an attribute of an archive_file. Such a path needs no record, because
// the archive's own arguments show what it reads.
func isArchivePath(expr hcl.Expression) bool {
	reference, diags := hcl.AbsTraversalForExpr(expr)
	if diags.HasErrors() || len(reference) < 2 {
		return false
	}
	kind, _ := reference[1].(hcl.TraverseAttr)
	return reference.RootName() == "archive_file" || reference.RootName() == "data" && kind.Name == "archive_file"
}

// MayReadAnywhere reports whether the configuration starts a program, or reads files at a path that is not known.
func (u *Usage) MayReadAnywhere() bool {
	return u.Programs || u.names.roams || slices.ContainsFunc(u.Reads, func(read Read) bool { return read.Path == "" })
}

// Readers answers who reads a file. Its methods take absolute paths without links.
type Readers struct {
	files    map[string]bool
	listings []listing
	paths    map[string]bool
	usage    *Usage
}

type listing struct {
	dir                string // empty if it is not known
	patterns, excludes []string
}

// Readers prepares for questions about many files.
func (u *Usage) Readers() *Readers {
	r := &Readers{files: map[string]bool{}, paths: map[string]bool{}, usage: u}
	for _, read := range u.Reads {
		switch {
		case read.Glob == "":
			r.files[resolved(read.Path)] = true
		case read.Path == "":
			r.listings = append(r.listings, listing{patterns: Alternatives("**/" + read.Glob)})
		default:
			r.listings = append(r.listings, listing{resolved(read.Path), Alternatives(read.Glob), Alternatives(read.Excludes...)})
		}
	}
	for place := range u.names.paths {
		r.paths[resolved(place)] = true
	}
	return r
}

func resolved(place string) string {
	if target, err := filepath.EvalSymlinks(place); err == nil {
		return target
	}
	return place
}

// finds reports whether the listing's pattern matches a file, and whether the listing then skips it.
func (l listing) finds(file string) (matches, skips bool) {
	name := file
	if l.dir != "" {
		name, _ = filepath.Rel(l.dir, file) // both are absolute
	}
	if l.dir != "" && !filepath.IsLocal(name) || !Matches(l.patterns, filepath.ToSlash(name)) {
		return false, false
	}
	for ; len(l.excludes) > 0 && name != "."; name = filepath.Dir(name) {
		if Matches(l.excludes, filepath.ToSlash(name)) {
			return true, true
		}
	}
	return true, false
}

// Reads reports whether a function or an archive is known to read a file.
func (r *Readers) Reads(file string) bool {
	return r.files[file] || slices.ContainsFunc(r.listings, func(l listing) bool {
		matches, skips := l.finds(file)
		return l.dir != "" && matches && !skips
	})
}

// Excludes reports whether an archive would have a file but for its excludes.
func (r *Readers) Excludes(file string) bool {
	return slices.ContainsFunc(r.listings, func(l listing) bool {
		_, skips := l.finds(file)
		return skips
	})
}

// MayRead is false only if all of the configuration was evaluated, starts no program, and has nothing that leads to the
// file or to a folder around it.
func (r *Readers) MayRead(file string) bool {
	names := r.usage.names
	return r.usage.Programs || names.isPartial || names.ends[""] || r.LeadsTo(file)
}

// LeadsTo reports whether anything that was evaluated may lead to the file, or to a folder around it.
func (r *Readers) LeadsTo(file string) bool {
	names := r.usage.names
	if names.written[filepath.Base(file)] || r.files[file] {
		return true
	}
	for place := file; place != filepath.Dir(place); place = filepath.Dir(place) {
		if r.paths[place] {
			return true
		}
	}
	for end := range names.ends {
		if end != "" && strings.HasSuffix(filepath.ToSlash(file), end) {
			return true
		}
	}
	return slices.ContainsFunc(r.listings, func(l listing) bool {
		matches, skips := l.finds(file)
		return matches && !skips
	})
}
