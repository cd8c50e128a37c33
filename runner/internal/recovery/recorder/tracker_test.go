package recorder

import (
	"testing"

	"github.com/captf/captf-runner/runner/journal"
)

func TestAnObjectThatAPersonNamedIsNoNewParent(t *testing.T) {
	run := journal.Run{Entries: []journal.Entry{{Address: "aws_vpc.a", Status: journal.Created, ID: "old", ImportID: "old"}}}
	if made := MadeBy(run); len(made) > 0 {
		t.Errorf("made: %v", made)
	}
}
