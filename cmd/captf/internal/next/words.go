package next

import (
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/launch"
)

// Words holds what is needed to write the sentences and commands of a [Step]. It has no effect on which advice is
// given.
type Words struct {
	// Captf and Stack are the program and the stack as a person types them, such as "prod -n infra".
	Captf, Stack string
	Now          time.Time
	// Inspect returns a command that shows why a run has failed or never started. It is nil if the person has just
	// seen the run's log.
	Inspect func(launch.Run) string
	// PodLog returns the command that prints the log of a pod, for a Job that the user has created without captf
	// launch. It is nil whenever Inspect is nil.
	PodLog func(pod string) string
}

// command returns the command line of the captf subcommand name for the stack. The further arguments must be quoted
// already.
func (w Words) command(name string, more ...string) string {
	return strings.Join(append([]string{w.Captf, name, w.Stack}, more...), " ")
}

// launch returns a part with the sentence text, followed by the launch command c.
func (w Words) launch(text string, c relaunch.Command) Part {
	p := say(text, c.Line(w.Captf, w.Stack))
	p.needsValues = slices.ContainsFunc(c.Typed(), func(f relaunch.Flag) bool { return f.Withheld })
	return p
}

// maxNamed is how many objects a step names in one place.
const maxNamed = 3

// Some joins the first three names, and counts the rest, as in "a, b, c and 2 more".
func Some(names []string) string { return plural.Some(names, maxNamed) }
