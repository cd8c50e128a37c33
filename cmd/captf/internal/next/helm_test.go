package next

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
)

func TestWayOutOfALockedRelease(t *testing.T) {
	const back, forward, list, plan = "rollback --wait api 8", "rollback --wait api 10", "helm history", "launch plan"
	lock := func(deployed int, hook bool) *cause.Stop {
		release := cause.Release{Name: "api", Namespace: "shop", Pending: 10, Deployed: deployed, Hook: hook}
		return &cause.Stop{Objects: []cause.Object{{Kind: cause.HelmPending, Address: "helm_release.api", Release: release}}}
	}
	locked := lock(8, false)
	type event func(*Facts)
	cancelled := func(left *cause.Stop) event {
		return func(f *Facts) {
			f.Run.Reason = "cancelled"
			f.Run.Obstacles = left
		}
	}
	planned := func(commit string, seen *cause.Stop) event {
		return func(f *Facts) {
			f.plan(naming.Scope{})
			f.Plan.Started = time.Unix(1, 0)
			f.Plan.Commit = commit
			f.Plan.Obstacles = seen
			f.Superseded = commit == "fix"
		}
	}
	failedOnLock := func(approved string) event {
		return func(f *Facts) {
			f.Run.Outcome = "Failed"
			f.Run.Approved = approved
			f.Run.Cause = &cause.Stop{Objects: locked.Objects, NeedsPlan: approved != ""}
		}
	}
	after := func(upgrade history.Run) event { return func(f *Facts) { f.CutOff = &upgrade } }
	retried := func(f *Facts) { f.refuse(locked.Objects...) }
	for name, tt := range map[string]struct {
		events []event
		want   []string
	}{
		"an eviction":                    {[]event{func(f *Facts) { f.Run.Obstacles = locked }}, []string{"--approve p3:old"}},
		"a cancel":                       {[]event{cancelled(locked)}, []string{back, plan}},
		"a cancel of a hook":             {[]event{cancelled(lock(8, true))}, []string{list, plan}},
		"no deployed revision":           {[]event{cancelled(lock(0, false))}, []string{list, plan}},
		"a cancel without a result":      {[]event{cancelled(nil), planned("same", locked)}, []string{back, plan}},
		"a cancel and its rollback":      {[]event{cancelled(locked), planned("fix", nil)}, []string{"--approve p3:new"}},
		"a fix":                          {[]event{planned("fix", locked)}, []string{back, plan}},
		"a fix after a retry":            {[]event{retried, planned("fix", locked)}, []string{back, plan}},
		"a fix and its rollback":         {[]event{retried, planned("fix", nil)}, []string{list, "--approve p3:new"}},
		"an unrelated plan":              {[]event{planned("other", locked)}, []string{"--approve p3:old"}},
		"that plan after a retry":        {[]event{retried, planned("other", locked)}, []string{forward, "--approve p3:old"}},
		"that plan after going forward":  {[]event{retried, planned("other", nil)}, []string{list, "--approve p3:old", "--approve p3:new"}},
		"a newer plan that Helm refused": {[]event{failedOnLock("p3:old")}, []string{back, plan}},
		"a repeat without an approval":   {[]event{failedOnLock("")}, []string{forward}},
		"the same after a cancel":        {[]event{failedOnLock(""), after(history.Run{Reason: "cancelled"})}, []string{back, plan}},
		"a fix without an approval":      {[]event{failedOnLock(""), after(history.Run{Commit: "bad"})}, []string{back, plan}},
	} {
		f := evicted()
		f.Run.Commit = "same"
		for _, happen := range tt.events {
			happen(&f)
		}
		var got []string
		for _, part := range f.Step(Words{Captf: "captf", Stack: "prod"}).Parts {
			for _, command := range part.Commands {
				got = append(got, decisiveWords.FindAllString(command, -1)...)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the commands have %q, want %q", name, got, tt.want)
		}
	}
}

var decisiveWords = regexp.MustCompile(`rollback --wait api \d+|helm history|launch plan|--approve \S+`)
