package statecmd

import "github.com/captf/captf-runner/runner/naming"

// Writes reports whether an operation changes resources or edits the state, so that a backup has to come first. c is
// the operation's command, as [Of] returns it.
func Writes(op naming.Op, c Command) bool {
	return op == naming.Apply || op == naming.Destroy || op == naming.Restore || op == naming.Recover || c.Edits
}
