package usage

import (
	"path"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/ignore"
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
