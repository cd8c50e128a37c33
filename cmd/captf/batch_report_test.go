package main

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/runner/naming"
)

func TestCommentFitsAndKeepsTextAsText(t *testing.T) {
	got := comment(naming.Plan, []row{
		{Name: "huge", Outcome: planned, page: strings.Repeat("x", review.MaxComment)},
		{Name: "small", Outcome: planned, page: "a diff\n"},
		{Name: "broken", Outcome: failed, Detail: "one\n/merge\n@everybody"},
		{Name: "quiet", Outcome: unchanged},
	})
	const want = "## captf launch plan: 3 stacks, and 1 unchanged\n\n" +
		"**This comment has no room for 1 of its diffs and rows. `captf plan show STACK` prints a diff.**\n" + `
    STACK   OUTCOME  DETAIL
    huge    planned  -
    small   planned  -
    broken  failed   one /merge @everybody

a diff
`
	if got != want {
		t.Errorf("got\n%.1000s", got)
	}
}
