package history

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
)

// maxCommand is the size in bytes of the longest [Run.Command] that is stored. Only its Job keeps a longer one.
const maxCommand = 4 << 10

// HasLongCommand reports whether the run's command was too long to keep.
func (r Run) HasLongCommand() bool { return r.Command == jobmark.LongCommand }

// kind says with which runs this one competes for a place in the history. That is its operation, except for an apply
// with --recorded, whose inputs only earlier commands show. Such an apply displaces neither the command with the
// folder, nor one that has added a variable.
func (r Run) kind() string {
	var command struct {
		Flags []struct{ Name, Value string }
	}
	_ = json.Unmarshal([]byte(r.Command), &command) // a run without a readable command has no flags
	var names []string
	for _, f := range command.Flags {
		if f.Name == "var" {
			f.Name += " " + f.Value // the variable's name
		}
		names = append(names, f.Name)
	}
	if r.Op != naming.Apply || !slices.Contains(names, "recorded") {
		return string(r.Op)
	}
	return strings.Join(names, ",")
}

// EditOf returns the command of an exec that gives an object a new address in the state, or else "". An earlier root
// module may lack that address, and would then delete the object. scope may be nil.
func EditOf(op naming.Op, scope *naming.Scope) string {
	c, err := statecmd.Of(op, scope)
	if err != nil || !c.Edits || c.Destination() == "" {
		return ""
	}
	return c.Name
}
