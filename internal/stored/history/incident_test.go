package history

import (
	"testing"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestIncident(t *testing.T) {
	halfDestroyed := Run{Op: naming.Destroy, Outcome: interrupted, Changes: &result.Changes{}}
	neverBegun := Run{Op: naming.Apply, Outcome: interrupted, Untouched: true}
	asking := Run{Op: naming.Recover, Outcome: failed, Reason: string(result.ReasonRecovery)}
	const none = -1
	for name, tt := range map[string]struct {
		runs       []Run
		run, retry int
	}{
		"made up for":                 {[]Run{cutOff, applied}, none, none},
		"under way again":             {[]Run{cutOff, {Op: naming.Apply, Outcome: Running}}, none, none},
		"a refused retry":             {[]Run{cutOff, guarded, planned, drifted}, 0, 1},
		"a declined retry":            {[]Run{cutOff, declined}, 0, none},
		"other targets":               {[]Run{cutOffA, guarded}, 0, none},
		"a recovery that asks":        {[]Run{cutOff, asking}, 0, 1},
		"a recovery that has ended":   {[]Run{cutOff, asking, {Op: naming.Recover, Outcome: succeeded}}, 0, none},
		"half destroyed":              {[]Run{cutOff, halfDestroyed, planned}, 1, none},
		"half destroyed, and applied": {[]Run{halfDestroyed, applied}, none, none},
		"never begun":                 {[]Run{applied, neverBegun}, 1, none},
		"never begun, and left":       {[]Run{neverBegun, planned}, none, none},
		"evicted before its yes":      {[]Run{{Op: naming.Destroy, Outcome: interrupted, Asks: true}, planned}, none, none},
		"cancelled before a change":   {[]Run{{Op: naming.Destroy, Outcome: interrupted, Reason: "cancelled"}}, none, none},
		"a restore comes first":       {[]Run{cutOff, unsaved}, none, none},
	} {
		in := Summarize(tt.runs, tt.runs).Incident
		if in == nil {
			in = &Incident{}
		}
		if run, retry := indexOf(tt.runs, in.Run), indexOf(tt.runs, in.Retry); run != tt.run || retry != tt.retry {
			t.Errorf("%s: the run is %d and its retry %d, want %d and %d", name, run, retry, tt.run, tt.retry)
		}
	}
}

func TestIncidentKnowsWhatHasBecomeOfACutOffApply(t *testing.T) {
	broken := Run{Op: naming.Apply, Outcome: failed, Unfinished: true}
	evicted := Run{Op: naming.Apply, Outcome: interrupted, Unfinished: true}
	fix := planned
	fix.Obstacles = &cause.Stop{Objects: []cause.Object{{Release: cause.Release{Superseded: true}}}}
	for name, tt := range map[string]struct {
		runs               []Run
		cutOff, superseded bool
	}{
		"behind a failure":     {[]Run{applied, evicted, planned, broken}, true, false},
		"made up for":          {[]Run{evicted, fix, applied, broken}, false, false},
		"a fix, planned again": {[]Run{evicted, fix, planned}, true, true},
		"the fix is cut off":   {[]Run{evicted, fix, evicted}, true, false},
	} {
		in := Summarize(decisive(tt.runs), nil).Incident
		if (in.CutOff != nil) != tt.cutOff || in.Superseded != tt.superseded {
			t.Errorf("%s: CutOff is %v, and Superseded %t", name, in.CutOff, in.Superseded)
		}
	}
}
