//go:build integration

package launchcmd

import (
	"strings"
	"testing"
)

func TestAdoptByNameIsOnlyForAnApplyWithoutAnApproval(t *testing.T) {
	term := setUp(t)
	term.must(0, term.args("apply", "--dry-run", "--adopt-by-name")...)
	term.says(term.out, "- --adopt-by-name\n")
	term.clear()
	term.must(0, term.args("apply", "--dry-run", "--adopt-by-name", "--approve", "p3:"+strings.Repeat("a", 64))...)
	term.says(term.err, "--adopt-by-name has no effect")
	if strings.Contains(term.out.String(), "- --adopt-by-name\n") {
		t.Errorf("an approved Job gets the flag:\n%s", term.out)
	}
}
