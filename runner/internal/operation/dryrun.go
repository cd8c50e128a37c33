package operation

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// Print writes the output of a dry run: the exact arguments of each step, and the variables that would be dropped from
// the environment. The argument asked is the working directory that the user has asked for. A dry run is prepared in a
// temporary directory, but Print shows all paths as if they were in the user's directory.
func (c Config) Print(out io.Writer, state, asked, staleLock string) error {
	w := &strings.Builder{}
	rt := c.Steps.Runtime
	actual := func(path string) string { return asked + strings.TrimPrefix(path, c.Dir.Path) }
	fmt.Fprintf(w, "%s on %s, in %s\n", c.Op, state, actual(c.Dir.Root))
	spell := func(command step.Command) string {
		words := slices.Concat(rt.Command, c.Steps.Argv(command))
		for i, word := range words {
			words[i] = strings.Replace(word, "-backend-config="+c.Dir.Path+"/", "-backend-config="+asked+"/", 1)
		}
		return shell.JoinLiteral(words...)
	}
	if c.Op != naming.Fetch {
		fmt.Fprintln(w, spell(initCommand))
		if staleLock != "" {
			fmt.Fprintln(w, spell(step.Command{Args: func(a runtime.Args) []string { return a.ForceUnlock(staleLock) }}))
		}
	}
	least, dir := c.leastShape(), workdir.At(asked)
	for _, command := range c.commands(least, dir) {
		fmt.Fprintln(w, spell(command))
	}
	if subjects := undecided(c.Op); least.form == oneStep && len(subjects) > 0 {
		r, saved := c.Request, shape{form: savedPlan}
		if r.Op == naming.Drift {
			r = r.asRefresh()
		}
		fmt.Fprintln(w, "a plan may come before the last step, to check for:", strings.Join(subjects, "; "))
		fmt.Fprintln(w, "that plan is:", spell(r.planCommand(saved, dir.Plan())))
		fmt.Fprintln(w, "the last step may then be:", spell(r.changeCommand(saved, dir.Plan())))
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

// undecided returns the subjects of those guards of an operation that cannot tell before init whether they need a plan.
func undecided(op naming.Op) (subjects []string) {
	for _, g := range guardsOf(op) {
		if g.finds != nil {
			subjects = append(subjects, g.subject)
		}
	}
	return subjects
}
