package next

import (
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/launch"
)

// Words is how a step is put into words. It changes no decision.
type Words struct {
	// Captf and Stack are the program and the stack as a person types them, such as "prod -n infra".
	Captf, Stack string
	Now          time.Time
	// Inspect returns a command that shows why a run has failed or never started. It is nil if the person has just
	// seen the run's log.
	Inspect func(launch.Run) string
	// PodLog returns the command that prints the log of a plain Job's pod. It is nil where Inspect is.
	PodLog func(pod string) string
}

// command returns a command of captf for the stack. The words are quoted already.
func (w Words) command(name string, more ...string) string {
	return strings.Join(append([]string{w.Captf, name, w.Stack}, more...), " ")
}

// launch returns the part in which a sentence introduces a launch.
func (w Words) launch(text string, c relaunch.Command) Part {
	p := say(text, c.Line(w.Captf, w.Stack))
	p.needsValues = slices.ContainsFunc(c.Flags, func(f relaunch.Flag) bool { return f.Withheld })
	return p
}

// maxNamed is how many objects a step names in one place.
const maxNamed = 3

// Some names the first few, and counts the rest.
func Some(names []string) string { return plural.Some(names, maxNamed) }
