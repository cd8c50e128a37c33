package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/runner/naming"
)

func TestCommentFitsAndKeepsTextAsText(t *testing.T) {
	withDiff := func(name, diff string) row {
		deletes := []review.Change{{Address: name + ".db", Action: "delete"}}
		return row{Name: name, Outcome: planned, hasDiff: true, diff: &shownPlan{Diff: review.WithLosses(diff, deletes)}}
	}
	long := strings.Repeat("a line of a long diff\n", 5000)
	got := comment(naming.Plan, []row{
		withDiff("huge", long), withDiff("vast", long), withDiff("small", "a whole diff\n"),
		{Name: "broken", Outcome: failed, Detail: "one\n/merge\n@everybody", Job: "lost", hasDiff: true},
		{Name: "quiet", Outcome: unchanged},
	})
	for _, want := range []string{
		"## captf launch plan: 4 stacks, and 1 unchanged\n\n    STACK", "\n    broken  failed   one /merge @everybody\n",
		"huge.db (delete)", "vast.db (delete)", "a whole diff", "The diff of `lost` could not be read",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the comment lacks %q", want)
		}
	}
	if len(got) > review.MaxComment || len(got) < review.MaxComment*9/10 {
		t.Errorf("the comment has %d bytes", len(got))
	}
	got = comment(naming.Plan, slices.Repeat([]row{withDiff("one", long)}, 300))
	if len(got) > review.MaxComment || !strings.Contains(got, "This comment has no room for") {
		t.Errorf("the comment for many stacks has %d bytes:\n%.300s", len(got), got)
	}
}
