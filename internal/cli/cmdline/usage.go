package cmdline

import (
	"fmt"
	"slices"
	"strings"
)

// Usage marks err as an error in the command line.
func Usage(err error) error { return Exit{Code: ExitUsage, Err: err} }

// Usagef returns an error in the command line.
func Usagef(format string, args ...any) error { return Usage(fmt.Errorf(format, args...)) }

// CheckArgs returns a usage error unless there are n arguments. The parameter what describes the wanted arguments for
// the message, as in "one STACK".
func CheckArgs(args []string, n int, what string) error {
	if len(args) != n {
		return Usagef("want %s, got %d arguments", what, len(args))
	}
	return nil
}

// CheckFormat checks format, the value of -o. It returns a usage error unless the value is one of the formats in known,
// or is the flag's default, which the caller passes as unset.
func CheckFormat(format, unset string, known ...string) error {
	if format != unset && !slices.Contains(known, format) {
		return Usagef("-o %q: want %s", format, strings.Join(known, " or "))
	}
	return nil
}
