package runtime

import (
	"context"
	"io"
	"slices"
	"strings"
)

// CLIConfigErrors returns the errors for which the runtime ignores settings of its CLI configuration. Every command
// prints them first, and then goes on. If the runtime cannot be started, it returns nil, because the first step then
// fails with a better message.
func (r *Runtime) CLIConfigErrors(ctx context.Context) []Diagnostic {
	_, output, err := r.Read(ctx, []string{"version"}, nil, func(io.Reader) error { return nil })
	if err != nil {
		return nil
	}
	_, text, _ := strings.Cut(output.Text(), "There are some problems with the CLI configuration:")
	text, _, _ = strings.Cut(text, "As a result of the above problems")
	return slices.DeleteFunc(startingWith(text, labelled), func(d Diagnostic) bool {
		// after this error the other settings still apply
		return strings.HasPrefix(d.Summary, "The specified plugin cache dir")
	})
}
