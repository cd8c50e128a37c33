package main

import (
	"flag"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner"
)

func TestHelpListsEveryFlagOnce(t *testing.T) {
	flags := newFlags(&runner.Options{})
	var help strings.Builder
	printUsage(flags, &help)
	flags.VisitAll(func(f *flag.Flag) {
		if found := regexp.MustCompile(`(?m)^  --`+f.Name+`( |$)`).FindAllString(help.String(), -1); len(found) != 1 {
			t.Errorf("--%s is listed %d times", f.Name, len(found))
		}
	})
}
