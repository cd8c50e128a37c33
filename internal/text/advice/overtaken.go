package advice

import "strings"

// Overtaken begins the error of a run whose state must not be restored, and AfterOvertaken says what to do instead.
const (
	Overtaken      = "another run has taken the lock and written the state"
	AfterOvertaken = "a restore would undo the other run: compare the two states with captf state diff, and import what the stored one lacks"
)

// WasOvertaken reports whether this is the message of such a run, as a Job's outcome or the history has it.
func WasOvertaken(message string) bool { return strings.Contains(message, Overtaken) }
