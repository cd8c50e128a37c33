package next

import (
	"fmt"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/cli/relaunch"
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
}

// command returns a command of captf for the stack. The words are quoted already.
func (w Words) command(name string, more ...string) string {
	return strings.Join(append([]string{w.Captf, name, w.Stack}, more...), " ")
}

func (w Words) launch(c relaunch.Command) string { return c.Line(w.Captf, w.Stack) }

// maxNamed is how many objects a step names in one place.
const maxNamed = 3

// Some names the first few, and counts the rest.
func Some(names []string) string {
	if len(names) <= maxNamed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
}
