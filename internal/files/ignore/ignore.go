// Package ignore applies a .terraformignore as HashiCorp's go-slug does, the library for which these files are written.
// go-slug does not export its rules. They look like those of a .gitignore, with two differences: a pattern matches at
// any depth unless it starts with a slash, and ! brings back a file even from a directory that is excluded.
package ignore

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Rules are the ignore patterns that apply in a directory. If several match a path, the last one wins.
type Rules []rule

type rule struct {
	names   []string // patterns for the elements of a path; ** stands for any number of them
	keeps   bool     // the pattern starts with !, so it includes what it matches
	dirOnly bool     // the pattern ends with /, so it matches only directories, with all that is in them
}

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// With returns a copy of r with the rules of one more ignore file added. text is the file's content. dir is the file's
// directory, with slashes, in the same form as the paths that [Rules.Match] gets.
func (r Rules) With(dir, text string) (Rules, error) {
	r = slices.Clone(r)
	var base []string
	for name := range strings.SplitSeq(strings.TrimSuffix(dir, "/"), "/") {
		base = append(base, literal.Replace(name))
	}
	for i, line := range strings.Split(lineEnds.Replace(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		var next rule
		line, next.keeps = strings.CutPrefix(line, "!")
		line, next.dirOnly = strings.CutSuffix(line, "/")
		if !strings.HasPrefix(line, "/") {
			line = "**/" + line
		}
		// "dir/**" matches what is inside dir, but not dir itself.
		if strings.HasSuffix(line, "/**") && !next.dirOnly {
			line += "/*"
		}
		line = strings.ReplaceAll(strings.TrimPrefix(line, "/"), "[!", "[^")
		if _, err := path.Match(line, ""); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		next.names = slices.Concat(base, strings.Split(line, "/"))
		r = append(r, next)
	}
	return r, nil
}

var literal = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

// Match reports whether the rules exclude a file or directory. The parameter wanted is a directory above file that the
// caller includes in any case, or "". Rules that exclude that directory, or a directory above it, are ignored.
//
// A file that no rule matches is excluded if its directory is. This differs from go-slug, which would upload the files
// of a directory that a rule names without a final slash, such as "secrets". Nobody who writes that rule wants that.
func (r Rules) Match(file string, isDir bool, wanted string) bool {
	names, floor := strings.Split(file, "/"), len(strings.Split(wanted, "/"))
	for ; len(names) > floor; names, isDir = names[:len(names)-1], true {
		if last, found := r.last(names, isDir, floor); found {
			return !last.keeps
		}
	}
	return false
}

// last returns the last rule that matches the path whose elements are names. names[:floor] is the directory that the
// caller of [Rules.Match] includes in any case, so a rule that excludes that directory, or one above it, does not
// count.
func (r Rules) last(names []string, isDir bool, floor int) (rule, bool) {
	for _, rule := range slices.Backward(r) {
		if (isDir || !rule.dirOnly) && match(rule.names, names) {
			return rule, true
		}
		for n := len(names) - 1; rule.dirOnly && n > 0 && (n > floor || rule.keeps); n-- {
			if match(rule.names, names[:n]) {
				return rule, true
			}
		}
	}
	return rule{}, false
}

// HasExceptions reports whether any rule starts with !, so that an excluded directory may contain included files.
func (r Rules) HasExceptions() bool {
	return slices.ContainsFunc(r, func(one rule) bool { return one.keeps })
}

// Glob reports whether a pattern of [path.Match] matches a path. The element ** stands for any number of
// elements.
func Glob(pattern, file string) bool {
	// The added element lets a final ** match too.
	return match(strings.Split(pattern+"/.", "/"), strings.Split(file+"/.", "/"))
}

func match(patterns, names []string) bool {
	switch {
	case len(patterns) == 0 || len(names) == 0:
		return len(patterns) == len(names)
	case patterns[0] == "**":
		return match(patterns[1:], names) || match(patterns, names[1:])
	}
	same, _ := path.Match(patterns[0], names[0]) // a malformed pattern matches nothing
	return same && match(patterns[1:], names[1:])
}
