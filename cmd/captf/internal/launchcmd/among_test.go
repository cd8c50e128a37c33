package launchcmd

import (
	"testing"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyTheLastChangeCountsAsCarriedOut(t *testing.T) {
	apply := func(hash, outcome string) history.Run {
		return history.Run{Op: naming.Apply, Approved: hash, Outcome: outcome}
	}
	plan := func(hash string) history.Run {
		return history.Run{Op: naming.Plan, Outcome: "Succeeded", Plan: &result.Plan{Hash: hash}}
	}
	done := apply("h", "Succeeded")
	for name, row := range map[string]struct {
		runs []history.Run
		want int
	}{
		"only planned":                {[]history.Run{plan("h")}, 0},
		"applied":                     {[]history.Run{plan("h"), done}, 1},
		"running":                     {[]history.Run{apply("h", history.Running)}, 1},
		"resumed":                     {[]history.Run{apply("h", "Interrupted"), done}, 2},
		"checked and planned since":   {[]history.Run{done, {Op: naming.Drift}, plan("other")}, 1},
		"refused since":               {[]history.Run{done, apply("h", "PlanChanged")}, 1},
		"unfinished":                  {[]history.Run{apply("h", "Interrupted")}, 0},
		"another hash":                {[]history.Run{apply("other", "Succeeded")}, 0},
		"reverted since":              {[]history.Run{done, apply("other", "Succeeded")}, 0},
		"restored since":              {[]history.Run{done, {Op: naming.Restore, Outcome: "Succeeded"}}, 0},
		"a new plan without a change": {[]history.Run{done, plan("h")}, 0},
	} {
		if got := len(carryingOut(row.runs, "h")); got != row.want {
			t.Errorf("%s: %d applies, want %d", name, got, row.want)
		}
	}
}
