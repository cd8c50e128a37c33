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

// CheckArgs returns a usage error unless there are n arguments. what describes them for the message, as in "one STACK".
func CheckArgs(args []string, n int, what string) error {
	if len(args) != n {
		return Usagef("want %s, got %d arguments", what, len(args))
	}
	return nil
}

// CheckFormat returns a usage error unless format, the value of -o, is one of known or equals unset, the flag's
// default.
func CheckFormat(format, unset string, known ...string) error {
	if format != unset && !slices.Contains(known, format) {
		return Usagef("-o %q: want %s", format, strings.Join(known, " or "))
	}
	return nil
}
