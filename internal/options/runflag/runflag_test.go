package runflag

import (
	"strings"
	"testing"
)

func TestVariablesNameTheirFlags(t *testing.T) {
	for _, f := range All {
		if name, ok := NameOfEnv(f.Env()); !ok || name != f.Name {
			t.Errorf("%s sets %q, want %s", f.Env(), name, f.Name)
		}
	}
}

func TestIsPlanHash(t *testing.T) {
	half := strings.Repeat("0f", 16)
	for text, want := range map[string]bool{
		"p2:" + half + half:           true,
		"p2:" + half:                  false,
		"p2:" + half + half + "0":     false,
		"p2:" + half + "F" + half[1:]: false,
		"p1:" + half + half:           false,
		half + half:                   false,
	} {
		if got := IsPlanHash(text); got != want {
			t.Errorf("IsPlanHash(%q) = %t", text, got)
		}
	}
}
