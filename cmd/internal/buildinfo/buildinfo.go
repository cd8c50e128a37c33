// Package buildinfo returns what a program was built from.
package buildinfo

import (
	"cmp"
	"runtime"
	"runtime/debug"
	"strings"
)

// Info is what `version -o json` prints.
type Info struct {
	Version string `json:"version"`
	Commit  string `json:"commit"`
	Go      string `json:"go"`
}

// Of returns the values that the linker set for a release. Empty ones are taken from the module and
// the checkout, or are "unknown".
func Of(version, commit string) Info {
	info, ok := debug.ReadBuildInfo()
	if ok {
		version = cmp.Or(version, info.Main.Version)
		commit = cmp.Or(commit, revision(info))
	}
	return Info{Version: cmp.Or(version, "unknown"), Commit: cmp.Or(commit, "unknown"), Go: runtime.Version()}
}

func revision(info *debug.BuildInfo) string {
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	// go install has no checkout, but a pseudo-version ends in a time and the start of the commit.
	if parts := strings.Split(info.Main.Version, "-"); len(parts) >= 3 && len(parts[len(parts)-1]) == 12 {
		return parts[len(parts)-1]
	}
	return ""
}
