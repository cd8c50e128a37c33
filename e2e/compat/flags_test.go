package compat

import (
	"slices"
	"strings"
	"testing"
)

func TestFlags(t *testing.T) {
	s := newShell(t)
	released := map[string][]string{} // by command
	for _, release := range []string{
		"d457942", "abae404", "b827d82", "8c875b8", "3f5b0a3", "5941a4e8", "e72d6b80", "fbfa05a0", "8d9c554f",
		"8065c67e", "7992064a", "beb5a56e", "8acafceb", "0638ff91", "fa2ff6da", "5b1c85ee", "97e0cc16", "dbc62f98",
	} {
		for line := range strings.Lines(string(read(t, "testdata/flags-"+release+".txt"))) {
			command, names, _ := strings.Cut(line, ":")
			released[command] = append(released[command], strings.Fields(names)...)
		}
	}
	for command, names := range released {
		today := s.flags(command)
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			if !slices.Contains(today, name) && !s.parses(command, name) {
				t.Errorf("%s no longer has the flag %q", command, name)
			}
		}
	}
}

// parses reports whether an operation of launch accepts a flag that its help leaves out. It prints its help only
// after it has parsed all flags.
func (s *shell) parses(command, flag string) bool {
	return strings.HasPrefix(command, "captf launch ") && s.command(command+" --"+flag+"=true -h").Run() == nil
}

func TestUnknownFlagIsNotParsed(t *testing.T) {
	if newShell(t).parses("captf launch drift", "never-released") {
		t.Error("TestFlags would miss a flag that was removed")
	}
}

// TestUnlistedFlags passes the flags that are in no list of a help text, most of them kubectl's.
func TestUnlistedFlags(t *testing.T) {
	s := newShell(t)
	s.run(0, "captf-runner version -o json")
	s.run(0, `captf version --as x --as-group x --as-uid x --certificate-authority x --client-certificate x
		--client-key x --cluster x --disable-compression --insecure-skip-tls-verify --proxy-url x
		--request-timeout 1s --server x -s x --tls-server-name x --token x --user x`)
}
