package doctor

import (
	"testing"

	"github.com/captf/captf-runner/runner/journal"
)

func TestNamesWhatTheNextRunWill(t *testing.T) {
	entries := []journal.Entry{{Address: "vm.c", Status: journal.Planned}, {Address: "vm.b", Status: journal.Started}, {Address: "vm.a", Status: journal.Created}}
	for busy, want := range map[bool]string{
		false: "1 resource may exist outside the state: vm.b",
		true:  "2 resources may exist outside the state: vm.b, vm.c",
	} {
		found := Observed{Journal: journal.Journal{Runs: []journal.Run{{Busy: busy, Entries: entries}}}}.ofJournal()
		if got := found[len(found)-1].Text; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
