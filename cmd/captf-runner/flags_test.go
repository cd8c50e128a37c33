package main

import (
	"flag"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner"
)

func TestEveryFlagHasARole(t *testing.T) {
	var names []string
	newFlags(&runner.Options{}).VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	if diff := cmp.Diff(names, slices.Sorted(maps.Keys(runflag.All))); diff != "" {
		t.Errorf("give each flag a role in internal/options/runflag (-runner +runflag)\n%s", diff)
	}
}
