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

// CheckArgs checks that there are n arguments, which what describes.
func CheckArgs(args []string, n int, what string) error {
	if len(args) != n {
		return Usagef("want %s, got %d arguments", what, len(args))
	}
	return nil
}

// CheckFormat checks the value of -o, which is one of known, or unset if the flag was not given.
func CheckFormat(format, unset string, known ...string) error {
	if format != unset && !slices.Contains(known, format) {
		return Usagef("-o %q: want %s", format, strings.Join(known, " or "))
	}
	return nil
}
