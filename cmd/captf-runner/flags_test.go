package main

import (
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/naming"
)

func TestEveryFlagHasARole(t *testing.T) {
	var names []string
	newFlags(&runner.Options{}).VisitAll(func(f *flag.Flag) { names = append(names, f.Name) })
	if diff := cmp.Diff(names, slices.Sorted(maps.Keys(runflag.All))); diff != "" {
		t.Errorf("define each flag in internal/options/runflag (-runner +runflag)\n%s", diff)
	}
}

func TestGivenFlagsOverrideImpliedDefaults(t *testing.T) {
	for _, tt := range []struct {
		args, variable       string
		unlockStale, fromPod bool
	}{
		{"", "", false, true},
		{"--stack=prod", "CAPTF_STOP_TIMEOUT=", true, true},
		{"--stop-timeout=60s", "CAPTF_STACK=prod", true, false},
		{"--unlock-stale=false --stack=prod", "", false, true},
		{"--stack=prod", "CAPTF_UNLOCK_STALE=false", false, true},
		{"--unlock-stale", "CAPTF_STOP_TIMEOUT=0", true, false},
	} {
		var o runner.Options
		flags, environ := newFlags(&o), []string{tt.variable}
		err := parseFlags(flags, strings.Fields(tt.args), environ)
		implyDefaults(&o, flags, environ)
		if err != nil || o.UnlockStale != tt.unlockStale || o.StopTimeoutFromPod != tt.fromPod {
			t.Errorf("%+v: got %t and %t, %v", tt, o.UnlockStale, o.StopTimeoutFromPod, err)
		}
	}
}

func TestOnUnknownHasThreeChoices(t *testing.T) {
	for args, want := range map[string]naming.OnUnknown{
		"": naming.OnUnknownAsk, "--on-unknown=continue": naming.OnUnknownContinue, "--on-unknown=continue --on-unknown=stop": naming.OnUnknownStop,
	} {
		var o runner.Options
		if err := parseFlags(newFlags(&o), strings.Fields(args), nil); err != nil || o.OnUnknown != want {
			t.Errorf("%q: %q, %v", args, o.OnUnknown, err)
		}
	}
}

func TestOnlyALaunchersVariablesAddToTheVarFilesOfTheEnvironment(t *testing.T) {
	one := "/captf/config/" + runflag.VarFileName("size", ".tfvars.json")
	for args, want := range map[string]string{
		"--var-file=" + one:                        "prod.tfvars " + one,
		"--var-file=own":                           "own",
		"--var-file=/captf/config/own":             "/captf/config/own",
		"--var-file=own --var-file=" + one:         "own " + one,
		"--var-file=" + one + " --var-file=own":    one + " own",
		"--var-file=" + one + " --var-file=" + one: "prod.tfvars " + one + " " + one,
	} {
		var o runner.Options
		err := parseFlags(newFlags(&o), strings.Fields(args), []string{"CAPTF_VAR_FILE=prod.tfvars"})
		if got := strings.Join(o.VarFiles, " "); err != nil || got != want {
			t.Errorf("%s: got %s, want %s: %v", args, got, want, err)
		}
	}
}
