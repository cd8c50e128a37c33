package follow

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// incidentOf returns the stack's incident: the run that has stopped unfinished, with its latest retry. It returns nil
// unless run is one of those two.
func (f *follower) incidentOf(ctx context.Context, run launch.Run) *history.Incident {
	ctx, cancel := context.WithTimeout(ctx, successor.PassTimeout)
	defer cancel()
	summary, err := f.stack().Summary(ctx)
	if err != nil || !summary.Incident.Includes(string(run.UID)) { // The advice is then based on this run alone.
		return nil
	}
	return summary.Incident
}

// wayOn returns the lines that tell the user what to do after a run has stopped unfinished. The parameter in is the
// incident that the run belongs to (see [follower.incidentOf]), or nil. The parameter overtaken names a later Job that
// has changed the stack, if any.
//
// If the lines ask a recovery question that the runner has asked too, wayOn also removes the runner's version from the
// log that is still to be printed.
func (f *follower) wayOn(ctx context.Context, run launch.Run, in *history.Incident, overtaken string) (lines []string) {
	ctx, cancel := context.WithTimeout(ctx, successor.PassTimeout)
	defer cancel()
	if in == nil {
		in = next.Alone(run)
	}
	reader := next.Reader{Client: f.request.Client, Namespace: f.id.Namespace, Suffix: naming.Suffix(f.id), FlagsOf: request.FlagsOf}
	facts, unread := reader.Read(ctx, *in)
	for _, err := range unread {
		f.Screen.Say("warning: %v", err)
	}
	facts.Judged = []launch.Run{run}
	facts.Overtaken = overtaken
	if len(facts.FailedCreates()) > 0 {
		facts.State = f.stored(ctx)
	}
	job := facts.Jobs[string(run.UID)]
	job.Command = f.request.Command() // unlike the recorded command, this one has paths that work in this shell
	facts.Jobs[string(run.UID)] = job
	step := facts.Step(next.Words{Captf: f.Screen.Captf(), Stack: f.Screen.Target(f.id)})
	// The only advice is to repeat the command, and the closing line already says what to correct first.
	if step.OnlyRepeats && run.Outcome.Reason == string(result.ReasonConfig) {
		return nil
	}
	f.report.Next = step.Line()
	if f.report.Next == "" || len(step.Asks) > 0 { // one line has no room for the answers to a question
		f.report.Next = f.Screen.Captf() + " doctor " + f.Screen.Target(f.id)
	}
	for _, p := range step.Parts {
		lines = append(lines, p.Text)
		for _, command := range p.Commands {
			lines = append(lines, "  -> "+command)
		}
	}
	f.log.dropQuestion(lines)
	stop, isLatest := in.Latest().Cause, in.Latest().UID == string(run.UID)
	if isLatest && stop.IsUnderstood() && slices.Contains(step.Asks, stop.Objects[0].Address) {
		f.log.replaceExcerpt(run.Outcome.Message, lines)
	}
	return lines
}

func (f *follower) sayAll(lines []string) {
	for _, line := range lines {
		f.Screen.Say("%s", line)
	}
}

// finishRefused reports a run whose plan was not applied, because of --guard-deletes, a policy, or a missing or
// outdated approval. If the run was the retry of a stopped run, it also says how to go on.
func (f *follower) finishRefused(ctx context.Context, run launch.Run) error {
	exit := f.finish(ctx, run)
	if in := f.incidentOf(ctx, run); in != nil {
		f.log.close()
		f.sayAll(f.wayOn(ctx, run, in, ""))
	}
	return exit
}
