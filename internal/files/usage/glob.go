package usage

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/ignore"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

var innermostChoice = lazyregexp.New(`\{([^{}]*)\}`)

// Alternatives expands each {a,b} in the patterns, and returns the resulting patterns.
func Alternatives(patterns ...string) (all []string) {
	for _, pattern := range patterns {
		at := innermostChoice().FindStringSubmatchIndex(pattern)
		if at == nil {
			all = append(all, strings.ReplaceAll(path.Clean(pattern), "[!", "[^"))
			continue
		}
		for choice := range strings.SplitSeq(pattern[at[2]:at[3]], ",") {
			all = append(all, Alternatives(pattern[:at[0]]+choice+pattern[at[1]:])...)
		}
	}
	return all
}

// Matches reports whether one of the patterns from [Alternatives] matches a relative path.
func Matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return ignore.Glob(pattern, name) })
}

// Lists reports whether a fileset or an archive finds a file at this absolute path: surely, or at least maybe.
func (u *Usage) Lists(file string) (surely, maybe bool) {
	maybe = slices.ContainsFunc(u.Handed, func(dir string) bool { return subpath.Contains(dir, file) })
	for _, read := range u.Reads {
		dir, glob := read.Path, read.Glob
		if dir == "" {
			dir, glob = "/", "**/"+glob
		}
		name, _ := filepath.Rel(dir, file) // both are absolute
		if read.Glob == "" || !filepath.IsLocal(name) || !Matches(Alternatives(glob), name) {
			continue
		}
		excludes := func(pattern string) bool { return Matches(Alternatives(pattern+"/**"), name) }
		maybe = true // even if it is excluded, because older archive providers know no patterns
		surely = surely || read.Path != "" && !read.Guessed && !slices.ContainsFunc(read.Excludes, excludes)
	}
	return surely, maybe
}
