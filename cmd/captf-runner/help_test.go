package main

import (
	"errors"
	"flag"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner"
)

func TestHelpListsEveryFlagOnce(t *testing.T) {
	flags := newFlags(&runner.Options{})
	var help strings.Builder
	printUsage(flags, []string{"--help=all"}, &help)
	flags.VisitAll(func(f *flag.Flag) {
		if found := regexp.MustCompile(`(?m)^  --`+f.Name+`( |$)`).FindAllString(help.String(), -1); len(found) != 1 {
			t.Errorf("--%s is listed %d times", f.Name, len(found))
		}
	})
}

func TestShortHelpLeavesOutTheRareFlags(t *testing.T) {
	for arg, want := range map[string]int{"-h": 48, "--help": 48, "--help=all": 66} {
		var help strings.Builder
		flags := newFlags(&runner.Options{})
		if err := parseFlags(flags, []string{arg}, nil); !errors.Is(err, flag.ErrHelp) {
			t.Fatalf("%s: %v", arg, err)
		}
		printUsage(flags, []string{arg}, &help)
		if got := strings.Count(help.String(), "\n  --"); got != want || !strings.Contains(help.String(), "\n  --lock-timeout ") {
			t.Errorf("%s lists %d flags, want %d:\n%s", arg, got, want, &help)
		}
	}
}
