package advice

import "strings"

// Overtaken begins the error of a run that could not save its state, because another run has taken the lock and written
// the state meanwhile. The first run's state must then not be restored. AfterOvertaken says what to do instead.
const (
	Overtaken      = "another run has taken the lock and written the state"
	AfterOvertaken = "a restore would undo the other run: compare the two states with captf state diff, and import what the stored one lacks"
)

// WasOvertaken reports whether a run's message, from its outcome or from the history, contains [Overtaken].
func WasOvertaken(message string) bool { return strings.Contains(message, Overtaken) }
