package main

import (
	"strings"
	"testing"
)

func TestStateOutlivesARefusedCommand(t *testing.T) {
	const script = `touch $(echo tmp/captf*)/$mark; tofu -chdir=other state rm a.b; tofu state pull; tofu workspace select default; tofu workspace delete pr`
	for _, c := range []struct {
		mark             string
		code             int
		removes, deletes bool
	}{{"again", 3, false, false}, {"asked", 1, true, false}, {"state", 0, true, true}} {
		log := startWrap(t, true, "mark="+c.mark+"; "+script).ends(c.code, "tofu state pull", "tofu workspace select")
		if strings.Contains(log, "state rm") != c.removes || strings.Contains(log, "tofu workspace delete") != c.deletes {
			t.Errorf("with the mark %s:\n%s", c.mark, log)
		}
	}
}

func TestWarningOfALocalStateNamesAFailedInit(t *testing.T) {
	startWrap(t, true, "rm -r .terraform; tofu plan").ends(2, "its state is local, or init has not succeeded")
}
