package naming

import (
	"fmt"
	"slices"
)

// Op is an operation that a Job runs on a state.
type Op string

// The operations. Their names contain no hyphen, so that [ParseJob]
// can take a Job name apart from its end.
const (
	Apply   Op = "apply"
	Destroy Op = "destroy"
	Refresh Op = "refresh"
	Drift   Op = "drift"
	Plan    Op = "plan"
	Restore Op = "restore"
	Recover Op = "recover" // only imports the objects that killed runs have left outside the state
	Fetch   Op = "fetch"   // only finds the current commit of a root module from git
	Exec    Op = "exec"    // runs [Scope.Command]
)

// Ops returns the operations that need nothing but a root module. It leaves out [Exec], which needs a command, [Fetch],
// which needs git, and [Recover], which needs a killed run.
func Ops() []Op { return []Op{Apply, Destroy, Refresh, Drift, Plan, Restore} }

// ParseOp returns the operation named s. If there is none, the error lists the known operations.
func ParseOp(s string) (Op, error) {
	if op := Op(s); op == Recover || op == Exec || op == Fetch || slices.Contains(Ops(), op) {
		return op, nil
	}
	return "", fmt.Errorf("operation %q is unknown: use one of %v, recover, exec or fetch", s, Ops())
}

// OnUnknown is the value of --on-unknown. It says what a run does if an interrupted create may have left an object that
// cannot be looked up.
type OnUnknown string

// The choices of --on-unknown.
const (
	OnUnknownAsk      OnUnknown = ""         // the default: ask a person, unless a repeat can make no second object
	OnUnknownStop     OnUnknown = "stop"     // always ask
	OnUnknownContinue OnUnknown = "continue" // warn and go on, which can make a token or a key twice
)

// Set takes the text of the flag --on-unknown. The default has no spelling.
func (c *OnUnknown) Set(text string) error {
	if *c = OnUnknown(text); *c != OnUnknownContinue && *c != OnUnknownStop {
		return fmt.Errorf("use %s or %s", OnUnknownContinue, OnUnknownStop)
	}
	return nil
}
