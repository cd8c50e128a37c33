// Package display prints the messages and results of captf launch. It makes no API requests, and decides no exit code.
package display

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
)

// Screen is where one command prints. Only results go to Out, and all text for people goes to Err.
type Screen struct {
	Out, Err io.Writer
	// Captf returns the program as the user types it, such as "kubectl captf --context prod". Suggested commands start
	// with it.
	Captf func() string
	// Stack returns the name by which the user knows a stack, for messages.
	Stack func(naming.Object) string

	said map[string]bool // the texts that Once has printed
}

// Say prints a line for people, without terminal control characters.
func (s *Screen) Say(format string, args ...any) {
	fmt.Fprintln(s.Err, table.Printable(fmt.Sprintf(format, args...)))
}

// Pasteable rewrites each "captf state" command in a message of the launcher or the runner, so that it starts with
// [Screen.Captf]. Neither of them knows the user's flags, such as --context, without which a pasted command could go to
// another cluster.
func (s *Screen) Pasteable(message string) string {
	return strings.ReplaceAll(message, "captf state ", s.Captf()+" state ")
}

// newPod matches the names that the Job controller gives to pods of launched Jobs. Every attempt to
// create a pod has another name.
var newPod = regexp.MustCompile(`\b(captf-[a-z0-9-]+-a[0-9]+-[0-9a-f]{6})-[a-z0-9]{5}\b`)

// Once is like [Screen.Say], but prints each text only once, because the same problem is reported at every attempt.
// Texts that differ only in the random suffix of a pod's name count as the same.
func (s *Screen) Once(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	key := newPod.ReplaceAllString(text, "$1")
	if s.said[key] {
		return
	}
	if s.said == nil {
		s.said = map[string]bool{}
	}
	s.said[key] = true
	s.Say("%s", text)
}

// Target returns the arguments that name a stack on a command line, such as "prod -n infra".
func (s *Screen) Target(o naming.Object) string { return s.Stack(o) + " -n " + o.Namespace }

// Job prints a Job as YAML or JSON.
func (s *Screen) Job(job *batchv1.Job, asJSON bool) error {
	if asJSON {
		return cmdline.JSON(s.Out, job, "    ")
	}
	text, err := yaml.Marshal(job)
	if err != nil {
		return err
	}
	_, err = s.Out.Write(text)
	return err
}

// JobName prints the name of a Job for a script.
func (s *Screen) JobName(name string, asJSON bool) {
	if asJSON {
		fmt.Fprintf(s.Out, "{\"job\":%q}\n", name)
		return
	}
	fmt.Fprintln(s.Out, name)
}

// Diff prints the diff of a plan.
func (s *Screen) Diff(plan review.Review) {
	fmt.Fprintf(s.Err, "\n%s\n\n", plan.Text(table.Colourful(s.Err)))
}

// AskApproval shows a plan, and asks whether to carry it out.
func (s *Screen) AskApproval(op naming.Op, o naming.Object, plan review.Review, patience time.Duration) {
	s.Diff(plan)
	if plan.Commit != "" {
		s.Say("commit: %s", plan.Commit)
	}
	s.Say("plan: %s", plan.Summary)
	fmt.Fprintf(s.Err, "%s %s with this plan? Only yes is accepted, within %s: ", op, table.Printable(s.Target(o)), patience)
}

// AskStop asks whether to stop a Job.
func (s *Screen) AskStop(job string) {
	fmt.Fprintf(s.Err, "\nstop job %s, which saves its state and releases its lock, or only stop watching it? [stop/watch] ", job)
}
