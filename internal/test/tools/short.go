package tools

import (
	"hash/crc32"
	"iter"
	"slices"
	"testing"
)

// Sample returns the choices for which a test should run: all of them, or only one with -short. That one is picked by a
// hash of the test's name, so a test always gets the same choice, and the tests of a package together cover them all.
func Sample[T any](tb testing.TB, choices []T) []T {
	if !testing.Short() || len(choices) == 0 {
		return choices
	}
	i := crc32.ChecksumIEEE([]byte(tb.Name())) % uint32(len(choices))
	return choices[i : i+1]
}

// Thin returns the rows of a table whose rows are much alike: all of them, or every third with -short.
func Thin[T any](rows []T) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		for i, row := range rows {
			runs := i%3 == 0 || !testing.Short()
			if runs && !yield(i, row) {
				return
			}
		}
	}
}

// EitherRuntime is [Runtimes] for a test that does not depend on the runtime. With -short, it returns only one.
func EitherRuntime(tb testing.TB) []Runtime {
	tb.Helper()
	return Sample(tb, Runtimes(tb))
}

// CurrentReleases is [Releases] for a test that does not depend on the runtime's version. With -short,
// it returns only the newest release of each runtime.
func CurrentReleases(tb testing.TB) []Release {
	tb.Helper()
	releases := Releases(tb)
	if !testing.Short() {
		return releases
	}
	return slices.DeleteFunc(slices.Clone(releases), func(r Release) bool { return r.Superseded(releases) })
}

// Superseded reports whether one of the others is a later release of the same runtime.
func (r Release) Superseded(others []Release) bool {
	return slices.ContainsFunc(others, func(other Release) bool {
		return other.Name == r.Name && other.Version.GreaterThan(r.Version)
	})
}
