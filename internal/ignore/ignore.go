// Package ignore applies a .terraformignore, which has the syntax of a .gitignore.
package ignore

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Rules are the patterns that hold in a directory. A later one wins.
type Rules []rule

type rule struct {
	names   []string // patterns for the elements of a path; ** stands for any number of them
	keeps   bool     // it starts with !
	dirOnly bool     // it ends with /
}

// With returns the rules with those of a file added. dir is its directory, with slashes, in the form
// of the paths that [Rules.Match] gets.
func (r Rules) With(dir, text string) (Rules, error) {
	r = slices.Clone(r)
	var base []string
	for name := range strings.SplitSeq(strings.TrimSuffix(dir, "/"), "/") {
		base = append(base, literal.Replace(name))
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		var next rule
		line, next.keeps = strings.CutPrefix(line, "!")
		line, next.dirOnly = strings.CutSuffix(line, "/")
		if !strings.Contains(line, "/") {
			line = "**/" + line
		}
		if strings.HasSuffix(line, "/**") { // what is inside, and not the directory itself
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

// Match reports whether the rules exclude a file or directory. As in git, the caller does not look
// into a directory that is excluded.
func (r Rules) Match(file string, isDir bool) bool {
	names := strings.Split(file, "/")
	for _, rule := range slices.Backward(r) {
		if (isDir || !rule.dirOnly) && match(rule.names, names) {
			return !rule.keeps
		}
	}
	return false
}

func match(patterns, names []string) bool {
	switch {
	case len(patterns) == 0 || len(names) == 0:
		return len(patterns) == len(names)
	case patterns[0] == "**":
		return match(patterns[1:], names) || match(patterns, names[1:])
	}
	same, _ := path.Match(patterns[0], names[0]) // With has checked the pattern
	return same && match(patterns[1:], names[1:])
}
