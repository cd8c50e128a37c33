package next

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// A plain Job has its root and its flags in a manifest that captf does not know. So the way on is a sentence about
// that Job, where a launch gets a command.

// isPlain reports whether it is a plain Job that has to go on.
func (f Facts) isPlain() bool { return f.repeated().Plain != nil }

// attempt returns the noun for what a person repeats.
func (f Facts) attempt() string {
	if f.isPlain() {
		return "Job"
	}
	return "launch"
}

// same returns the noun for what a person could run again unchanged.
func (f Facts) same() string {
	if f.isPlain() {
		return "Job"
	}
	return "command"
}

// readPlain returns what the history has of a plain run's Job. The diff of its plan goes with that Job.
func (r Reader) readPlain(ctx context.Context, run *history.Run) (Job, error) {
	job := Job{Scope: &run.Plain.Scope, lacksDiff: true}
	if run.Job == "" || run.Plan == nil || run.Plan.Hash == "" {
		return job, nil
	}
	diff, err := r.secret(ctx, naming.PlanSecret(run.Job))
	job.lacksDiff = diff.Annotations[naming.AnnotationPlanHash] != run.Plan.Hash
	return job, err
}

// createAgain rewords a sentence of [Facts.repeat] that introduces a launch.
func createAgain(text string) Part {
	return say(strings.NewReplacer(
		"Launch it again:", "Unless the Job is still active and retries by itself, create the Job again.",
		"launch it again:", "create the Job again.",
		"Raise --memory", "Raise the memory limit",
	).Replace(text))
}

// planInJob is [Facts.planAgain] for a plain Job.
func (f Facts) planInJob() Part {
	plan := []string{"--op=plan"}
	if f.repeated().Op == naming.Destroy {
		plan = append(plan, "--destroy")
	}
	for _, at := range f.toReplace() {
		plan = append(plan, "--replace="+at)
	}
	return say("Plan again, in a Job with " + shell.Join(plan...) + ". With that plan's hash in --expect-plan, create the Job again.")
}

// approveInJob is the second half of [Facts.offer] for a plain Job.
func (f Facts) approveInJob(text string, newer *history.Run) Part {
	flags := []string{"--expect-plan=" + newer.Plan.Hash}
	for _, at := range newer.Plain.Scope.Replace {
		flags = append(flags, "--replace="+at)
	}
	return say(text + ", give " + shell.Join(flags...) + ", and create the Job again.")
}

// recoverFirst returns the part that recovers the objects of the stopped run, and applies nothing.
func (f Facts) recoverFirst(w Words) Part {
	const why = "A plan gets no hash until the objects of the stopped run are recovered"
	if f.isPlain() {
		return say(why + ", so run a Job with --op=recover.")
	}
	return say(why+":", w.command("launch recover"))
}

// untaint returns the part in which a clause without its final colon introduces the untaint of a resource.
func (f Facts) untaint(w Words, text, address string) Part {
	if f.isPlain() {
		return say(text + ", by a Job with --op=exec --backed-up -- untaint " + shell.Quote(address) + ".")
	}
	return say(text+":", w.command("launch exec", "-- untaint", shell.Quote(address)))
}

// logOf returns the command that prints the log of a run. A plain Job saves none unless it is told to.
func (w Words) logOf(r *history.Run) string {
	if r.Plain != nil && w.PodLog != nil {
		return w.PodLog(r.Plain.Pod)
	}
	return w.command("logs", shell.Quote(r.ID()))
}

// lacksSavedState reports whether only a person can put the state of a plain run into its backend. After a launched
// run, the launcher refuses to go on by itself.
func (f Facts) lacksSavedState() bool { return f.isPlain() && f.Latest().NeedsRestore() }
