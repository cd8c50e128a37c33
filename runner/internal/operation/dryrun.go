package operation

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// Print writes the output of a dry run: the exact arguments of each step, and the variables that would be dropped from
// the environment. The argument asked is the working directory that the user has asked for. A dry run is prepared in a
// temporary directory, but Print shows all paths as if they were in the user's directory.
func (c Config) Print(out io.Writer, state, asked, staleLock string) error {
	w := &strings.Builder{}
	rt := c.Steps.Runtime
	actual := func(path string) string { return asked + strings.TrimPrefix(path, c.Dir.Path) }
	fmt.Fprintf(w, "%s on %s, in %s\n", c.Op, state, actual(c.Dir.Root))
	for _, command := range c.Commands(workdir.At(asked), staleLock) {
		words := slices.Concat(rt.Command, c.Steps.Argv(command))
		for i, word := range words {
			words[i] = strings.Replace(word, "-backend-config="+c.Dir.Path+"/", "-backend-config="+asked+"/", 1)
		}
		fmt.Fprintln(w, shell.JoinLiteral(words...))
	}
	if c.Approval.Policy != "" {
		fmt.Fprintln(w, "a plan with changes has to pass", c.Approval.Policy)
	}
	for _, path := range c.Root.Private {
		fmt.Fprintln(w, "every step reads", actual(path))
	}
	fmt.Fprintln(w, "dropped from the environment:", cmp.Or(strings.Join(rt.Env.Dropped, ", "), "nothing"))
	if _, err := io.WriteString(out, w.String()); err != nil {
		return fmt.Errorf("print the steps: %w", err)
	}
	return nil
}
