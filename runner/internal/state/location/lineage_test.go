package location

import (
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
)

func TestOnlyAnEmptyStateOfAnotherLineageIsLost(t *testing.T) {
	const (
		object = `{"mode": "managed", "type": "a", "name": "b", "instances": [{}]}`
		data   = `{"mode": "data", "type": "a", "name": "b", "instances": [{}]}`
	)
	for name, row := range map[string]struct {
		recorded, lineage, resource string
		isLost                      bool
		next                        string // the record after a run that is no successful apply
	}{
		"the same state":            {"ours", "ours", object, false, "ours"},
		"a destroy or a state rm":   {"ours", "ours", "", false, ""},
		"a migration":               {"ours", "new", object, false, "new"},
		"the first run":             {"", "new", object, false, "new"},
		"a state that stays empty":  {"", "new", "", false, ""},
		"no state":                  {"ours", "", "", true, "ours"},
		"a new state from init":     {"ours", "new", "", true, "ours"},
		"a new state with a lookup": {"ours", "new", data, true, "ours"},
	} {
		state, _ := tfstate.Parse([]byte(`{"version": 4, "serial": 1, "lineage": "` + row.lineage + `", "resources": [` + row.resource + `]}`))
		if lost, next := isLost(row.recorded, state), nextLineage(row.recorded, state, false); lost != row.isLost || next != row.next {
			t.Errorf("%s: lost: %t, and then %q", name, lost, next)
		}
		if row.isLost && nextLineage(row.recorded, state, true) != "" {
			t.Errorf("%s: an approved apply without resources leaves the state lost", name)
		}
	}
}
