package gitsource

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]Source{
		Example:                                    {"https://example.com/infra.git", "example.com", false, "envs/prod", "main"},
		"git::https://h:8443/a@b?ref=v1%2B2":       {"https://h:8443/a@b", "h:8443", false, "", "v1+2"},
		"git::ssh://git@[::1]:2222/a/b.git//c":     {"ssh://git@[::1]:2222/a/b.git", "[::1]", true, "c", ""},
		"git::git@h:a/b.git//c/d?ref=feature%2Fab": {"git@h:a/b.git", "h", true, "c/d", "feature/ab"},
	} {
		if got, err := Parse(text); got != want || err != nil || got.String() != text {
			t.Errorf("Parse(%s) = %#v, %v", text, got, err)
		}
	}
}

func TestFormsOfAModuleBlock(t *testing.T) {
	for short, long := range map[string]string{
		"github.com/a/b":                       "git::https://github.com/a/b.git",
		"github.com/a/b.git//c/d?ref=v1":       "git::https://github.com/a/b.git//c/d?ref=v1",
		"bitbucket.org/a/b/c":                  "git::https://bitbucket.org/a/b.git//c",
		"git@github.com:a/b.git//c":            "git::git@github.com:a/b.git//c",
		"git::https://h/a//b?depth=1&ref=main": "git::https://h/a//b?ref=main",
	} {
		got, err := Parse(short)
		if !Is(short) || err != nil || got.String() != long {
			t.Errorf("Parse(%s) = %s, %v", short, got, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	for says, texts := range map[string][]string{
		"has a login": {"git::https://u:SECRET@h/a", "git::https://SECRET@h/a", "git::ssh://u:SECRET@h/a", "https://u:SECRET@h/a"},
		"want git::https": {"git::", "https://h/a", "github.com/a", "git::http://h/a", "git::file:///a", "git::/a", "git::ext::a", "git::-a@h:b", "git::ssh://-h/a",
			"git::git@h:-a", "git::https://h", "git::https://h/a\n", "git::https://u:SECRET/x@h/a", "git::u:SECRET@h:a"},
		"not inside":        {"git::https://h/a//../b", "git::https://h/a///b"},
		`"deep" is unknown`: {"git::https://h/a?deep=SECRET"},
		"not a number":      {"git::https://h/a?depth=SECRET"},
		EnvSSHKey:           {"git::git@h:a?sshkey=SECRET"},
		"not a query":       {"git::https://h/a?ref=%zz"},
		"ref is not one":    {"git::https://h/a?ref=", "git::https://h/a?ref=-q", "git::https://h/a?ref=a:b", "git::https://h/a?ref=a&ref=b", "git::https://h/a?ref=a+b"},
	} {
		for _, text := range texts {
			if _, err := Parse(text); !Is(text) || err == nil || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "SECRET") {
				t.Errorf("Parse(%q) = %v, want %q", text, err, says)
			}
		}
	}
}

func TestWhatIsAcceptedIsHarmlessAndCanBePinned(t *testing.T) {
	random, accepted := rand.New(rand.NewPCG(1, 2)), 0
	starts := []string{"", "https://", "https://h/", "ssh://", "ssh://u@h/", "u@", "u@h:"}
	pieces := []string{"a", "b", "a", "/", "//", "..", "-", ":", "@", "?ref=", "%2D", "&", " ", "\n"}
	for range 20000 {
		text := prefix + starts[random.IntN(len(starts))]
		for range random.IntN(7) {
			text += pieces[random.IntN(len(pieces))]
		}
		s, err := Parse(text)
		if err != nil {
			continue
		}
		if accepted++; s.Remote[0] == '-' || s.Host[0] == '-' || strings.HasPrefix(s.Ref, "-") || strings.ContainsAny(s.Remote+s.Ref, " \n") || !filepath.IsLocal("./"+s.Dir) {
			t.Fatalf("Parse(%q) = %#v", text, s)
		}
		s.Ref = "abc123"
		if got, err := Parse(Pin(text, s.Ref)); got != s {
			t.Fatalf("%q is pinned as %#v, %v", text, got, err)
		}
	}
	if accepted < 500 {
		t.Errorf("only %d were accepted", accepted)
	}
}
