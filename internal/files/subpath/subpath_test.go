package subpath

import "testing"

func TestContains(t *testing.T) {
	for _, tt := range []struct {
		dir, path string
		want      bool
	}{
		{"/a", "/a", true},
		{"/a/", "/a/b/c", true},
		{"/", "/a", true},
		{"/a", "/a/..b", true},
		{".", "a", true},
		{"/a", "/ab", false},
		{"/a", "/a/../b", false},
		{"/a/b", "/a", false},
		{"/a", "a", false},
	} {
		if got := Contains(tt.dir, tt.path); got != tt.want {
			t.Errorf("Contains(%q, %q) = %t", tt.dir, tt.path, got)
		}
	}
}
