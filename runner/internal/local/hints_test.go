package local

import (
	"strings"
	"testing"
)

func TestLocalRunAdvisesItsOwnExec(t *testing.T) {
	advice := new(Project).Hints(true).StateCommand("taint", "a.b", strings.Clone)
	if advice != "this command with `--op exec -- taint a.b`" {
		t.Error(advice)
	}
}
