// Package semver compares the version of a runtime with a known one. A pre-release counts as its release. A text that
// is no version is neither before nor since any, so each caller chooses who gets the benefit of the doubt.
package semver

import "github.com/hashicorp/go-version"

// Before reports whether release is a version, and older than first.
func Before(release, first string) bool { return Since(release, "0") && !Since(release, first) }

// Since reports whether release is a version, and at least first.
func Since(release, first string) bool {
	v, err := version.NewVersion(release)
	return err == nil && v.Core().GreaterThanOrEqual(version.Must(version.NewVersion(first)))
}
