// Package cmdline has the command-line helpers that captf and statesrv share: errors with an exit code, checks of
// arguments, and a writer that remembers a failed write.
package cmdline

import (
	"errors"
	"fmt"
	"io"

	"github.com/captf/captf-runner/internal/text/table"
)

// The exit codes that every command has.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2
)

// Exit is an error with the exit code for the program.
type Exit struct {
	Code int
	Err  error // nil if everything has been printed already
}

func (e Exit) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e Exit) Unwrap() error { return e.Err }

// ErrReported fails a command that has already told the user why.
var ErrReported error = Exit{Code: ExitFailed}

// Report prints the error of a command, and returns the exit code. After an error in the command line, it also prints
// usage. Any other error is first passed through advise, which may add what to do.
func Report(w io.Writer, command, usage string, err error, advise func(error) error) int {
	if err == nil {
		return ExitOK
	}
	exit := Exit{Code: ExitFailed, Err: err}
	errors.As(err, &exit)
	switch {
	case exit.Err == nil:
	case exit.Code == ExitUsage:
		fmt.Fprintf(w, "%s: %s\n", command, table.Printable(err.Error()))
	default:
		fmt.Fprintf(w, "%s: %s\n", command, table.Printable(advise(err).Error()))
	}
	if exit.Code == ExitUsage {
		fmt.Fprintf(w, "usage: %s\n", usage)
	}
	return exit.Code
}
