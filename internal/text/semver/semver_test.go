package semver

import "testing"

func TestBeforeAndSince(t *testing.T) {
	for release, want := range map[string][2]bool{
		"0.13.7": {true, false}, "1.5.7": {true, false}, "1.6.0-rc1": {false, true}, "1.6.0": {false, true}, "1.10.3": {false, true}, "": {}, "nightly": {},
	} {
		if got := [2]bool{Before(release, "1.6"), Since(release, "1.6")}; got != want {
			t.Errorf("%q is before and since 1.6: %v", release, got)
		}
	}
}
