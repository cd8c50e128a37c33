package next

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// A plain Job is one that the user creates from a manifest, without captf launch. captf does not know its root module
// and its flags. So where a launch gets a command to paste, a plain Job gets a sentence about what to change in it.

// isPlain reports whether the run to repeat is a Job that the user has created without captf launch.
func (f Facts) isPlain() bool { return f.repeated().Plain != nil }

// attempt returns the word, "Job" or "launch", by which the advice calls the run that a person repeats.
func (f Facts) attempt() string {
	if f.isPlain() {
		return "Job"
	}
	return "launch"
}

// same returns the word, "Job" or "command", for sentences such as "The same command would be refused again".
func (f Facts) same() string {
	if f.isPlain() {
		return "Job"
	}
	return "command"
}

// readPlain returns the facts about a Job that the user has created without captf launch. They come from the history.
// It also checks whether the Secret with the diff of the run's plan still exists, since that is deleted with the Job.
func (r Reader) readPlain(ctx context.Context, run *history.Run) (Job, error) {
	job := Job{Scope: &run.Plain.Scope, lacksDiff: true}
	if run.Job == "" || run.Plan == nil || run.Plan.Hash == "" {
		return job, nil
	}
	diff, err := r.secret(ctx, naming.PlanSecret(run.Job))
	job.lacksDiff = diff.Annotations[naming.AnnotationPlanHash] != run.Plan.Hash
	return job, err
}

// createAgain rewords a sentence of [Facts.repeat] for a user's own Job: "launch it again" becomes "create the Job
// again".
func createAgain(text string) Part {
	return say(strings.NewReplacer(
		"Launch it again:", "Unless the Job is still active and retries by itself, create the Job again.",
		"launch it again:", "create the Job again.",
		"Raise --memory", "Raise the memory limit",
	).Replace(text))
}

// planInJob returns the advice to plan again and approve that plan, for a user who creates their own Jobs.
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

// approveInJob returns the advice to approve the plan of a later run (newer), for a user who creates their own Jobs.
// text is the start of the sentence.
func (f Facts) approveInJob(text string, newer *history.Run) Part {
	flags := []string{"--expect-plan=" + newer.Plan.Hash}
	for _, at := range newer.Plain.Scope.Replace {
		flags = append(flags, "--replace="+at)
	}
	return say(text + ", give " + shell.Join(flags...) + ", and create the Job again.")
}

// recoverFirst returns the advice to run a recovery, which imports the objects of the stopped run and applies nothing.
func (f Facts) recoverFirst(w Words) Part {
	const why = "A plan gets no hash until the objects of the stopped run are recovered"
	if f.isPlain() {
		return say(why + ", so run a Job with --op=recover.")
	}
	return say(why+":", w.command("launch recover"))
}

// untaint returns the advice to untaint the resource at address. text is the sentence that introduces it, without the
// final punctuation.
func (f Facts) untaint(w Words, text, address string) Part {
	if f.isPlain() {
		return say(text + ", by a Job with --op=exec --backed-up -- untaint " + shell.Quote(address) + ".")
	}
	return say(text+":", w.command("launch exec", "-- untaint", shell.Quote(address)))
}

// logOf returns the command that prints the log of a run. For a user's own Job it reads the pod's log, because such a
// Job saves no log in a Secret unless it has --keep-log.
func (w Words) logOf(r *history.Run) string {
	if r.Plain != nil && w.PodLog != nil {
		return w.PodLog(r.Plain.Pod)
	}
	return w.command("logs", shell.Quote(r.ID()))
}

// lacksSavedState reports whether a user's own Job could not save its state, so that a person has to restore that
// first. A Job of captf launch needs no such advice, because the launcher itself refuses to start another Job then.
func (f Facts) lacksSavedState() bool { return f.isPlain() && f.Latest().NeedsRestore() }
