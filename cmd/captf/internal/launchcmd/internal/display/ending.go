package display

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Ending is what [Screen.End] reports: a run that has ended, and what the command has learned while following it.
type Ending struct {
	Object naming.Object
	Run    launch.Run
	// StartProblem is what last kept the Job's pod from starting.
	StartProblem string
	// OmittedFlags lists the flags that the last apply had and that this run lacks, such as --cli-config.
	OmittedFlags []string
	// RememberedPolicy is the run's policy if the command line has not named it.
	RememberedPolicy string
	// PlanCommand makes the plan whose hash approves a blocked run. It is empty if that is not known.
	PlanCommand string
	// TakeFinalLine returns the last line of the runner's log, which sums up its failure, or "". After the call, that
	// line is no longer printed as part of the log.
	TakeFinalLine func() string
}

// End prints how a run ended, and what to do next.
func (s *Screen) End(e Ending) {
	op := e.Run.Op
	o := e.Run.Outcome
	switch {
	case o.Verdict == launch.Succeeded:
		s.Say("%s succeeded%s%s", op, Did(o.Result), o.Result.ChecksSummary())
	case o.Result.Declined():
		e.TakeFinalLine()
		s.Say("%s cancelled: %s", op, oneLine(o.Message))
	case o.Reason == launch.ReasonDisruption:
		s.Say("%s: %s (its pod was evicted, or lost with its node): %s", op, o.Verdict, s.Pasteable(launchAdvice.Replace(e.why())))
	case e.lacksFlagsForInit():
		// Drop the runner's own advice: it cannot know about the missing flags, and suggests something else.
		e.TakeFinalLine()
		s.Say("%s: %s (%s): init has failed, probably because this run lacks the %s of the last apply: give that again: %s",
			op, o.Verdict, o.Reason, strings.Join(e.OmittedFlags, " and the "), oneLine(o.Message))
	default:
		s.Say("%s: %s (%s): %s", op, o.Verdict, cmp.Or(o.Reason, e.cause()), s.Pasteable(advice.WithoutWaysToApprove(launchAdvice.Replace(e.why()))))
	}
	if o.Result == nil && o.Verdict != launch.Succeeded && e.StartProblem != "" {
		s.Say("what held it up: %s", e.StartProblem)
	}
	// A script that lacks its rules exits as one that refuses the plan, so the advice is given for both.
	if e.RememberedPolicy != "" && (o.Reason == string(result.ReasonPolicy) || strings.Contains(o.Message, "--policy: ")) {
		s.Say("the policy %s is that of the last apply: if this Job lacks its program or its rules, give the --image or the --job-patch that has them; "+
			"--policy=none drops it", e.RememberedPolicy)
	}
	if o.Untouched && o.Verdict != launch.Succeeded {
		s.Say("the state was not touched")
	}
	if o.Result != nil {
		s.printResult(e, o.Result)
		s.printState(e, o.Result)
	}
}

// aboutDownload matches the errors of init about a provider or a module that it could not get.
var aboutDownload = lazyregexp.New(`(?i)provider\s+packages|install\s+provider|download\s+module|module\s+not\s+found|registry`)

// lacksFlagsForInit reports whether init has failed to download a provider or a module, in a run that lacks a flag of
// the last apply. That flag may have provided a login, a mirror or a proxy.
func (e Ending) lacksFlagsForInit() bool {
	o := e.Run.Outcome
	if len(e.OmittedFlags) == 0 || o.Verdict != launch.Failed || o.Result == nil || o.Result.Error == nil {
		return false
	}
	return o.Result.Error.Step == "init" && aboutDownload().MatchString(o.Message)
}

// cause describes an outcome that has no reason.
func (e Ending) cause() string {
	if e.Run.Outcome.Verdict == launch.Interrupted {
		return "it was told to stop"
	}
	return "unknown reason"
}

// why returns the text that explains a failed run. If the run's log was shown, the user has already seen Terraform's
// errors in full. why then returns the runner's last log line, and not the excerpt of those errors in the result.
func (e Ending) why() string {
	o := e.Run.Outcome
	if r := o.Result; r != nil && r.Error != nil && r.Error.Tail == o.Message {
		text := e.TakeFinalLine()
		if text != "" {
			_, advice, ofStep := strings.Cut(text, " ("+o.Reason+"): ")
			if ofStep { // the text before the reason only names the state and the exit code
				return advice
			}
			return strings.TrimPrefix(text, string(e.Run.Op)+": ")
		}
	}
	return oneLine(o.Message)
}

// oneLine joins the non-empty lines with semicolons.
func oneLine(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

func (s *Screen) printResult(e Ending, r *result.Result) {
	o := e.Run.Outcome
	if o.Verdict == launch.Succeeded && r.Plan != nil && r.Plan.RestOf != "" {
		s.Say("these counts are of the last job, which has finished the approved plan: %s", r.Plan.RestOf)
	}
	if r.Commit != "" {
		s.Say("commit: %s", r.Commit)
	}
	guarded := o.Verdict == launch.Blocked && !r.Declined()
	if r.Plan != nil && (e.Run.Op == naming.Plan || guarded || o.Verdict == launch.PlanChanged) {
		s.printPlan(r.Plan)
	}
	if r.AwaitsRecovery() {
		s.Say("this plan %s: run %s launch recover %s, and then plan again", advice.NoHash, s.Captf(), s.Target(e.Object))
	}
	advice := adviceFor(o.Message)
	if advice != "" {
		s.Say("%s", advice)
	}
	if guarded && e.PlanCommand != "" {
		s.Say("if that is what you mean, answer on a terminal without --auto-approve, or give --approve with the hash that this prints:")
		s.Say("  -> %s", e.PlanCommand)
	} else if guarded {
		s.Say("to apply it anyway: %s launch plan prints the plan's hash, and %s launch apply --approve HASH without --guard-deletes applies it", s.Captf(), s.Captf())
	}
	if r.Drift != nil && r.Drift.Detected {
		s.printChanges(r.Drift.Resources, r.Drift.Truncated)
	}
	if l := r.Lock; l != nil && l.Who != "" && o.Verdict != launch.Succeeded {
		s.printLock(o, l)
	}
	switch d := r.Recovery; {
	// a run that has stopped with a recovery question has already said more than the summary
	case d == nil || o.Reason == string(result.ReasonRecovery):
	case d.Pending+d.Unknown > 0:
		s.Say("%s; see %s state recover %s", d.Summary(), s.Captf(), s.Target(e.Object))
	default:
		s.Say("%s", d.Summary())
	}
	if r.Unsaved != nil {
		s.printUnsaved(e, *r.Unsaved, r.Journal != "")
	}
}

// printUnsaved lists the changes that the state may lack. It lists creates apart from updates and deletes, because only
// a create can leave an object that the next refresh does not find.
func (s *Screen) printUnsaved(e Ending, u result.Unsaved, journaled bool) {
	var creates, others []result.UnsavedResource
	for _, r := range u.Resources {
		if effect.Of(r.Action).StaysTracked() {
			others = append(others, r)
		} else {
			creates = append(creates, r)
		}
	}
	list := func(resources []result.UnsavedResource) {
		for _, r := range resources {
			s.Say("  %s %s %s", r.Action, r.Address, r.ID)
		}
	}
	if n := len(creates); n > 0 {
		next := "find them, and import or delete them"
		if journaled {
			next = fmt.Sprintf("the next apply or destroy recovers what it can, and %s state recover %s lists them", s.Captf(), s.Target(e.Object))
		}
		s.Say("%d %s may exist but be missing from the state: %s", n, plural.Of("resource", n), next)
		list(creates)
	}
	if n := len(others); n > 0 {
		s.Say("%d %s to what the state has may be unfinished: the next plan shows what is left", n, plural.Of("change", n))
		list(others)
	}
	if n := u.Count - len(u.Resources); n > 0 {
		s.Say("the result has no room for %d more %s that the state may lack: %s doctor %s says what to do", n, plural.Of("change", n), s.Captf(), s.Target(e.Object))
	}
}

// Did returns what a run has changed, or the drift that it has found, as text to append to a sentence such as "apply
// succeeded". It returns "" if the result has neither.
func Did(r *result.Result) string {
	switch {
	case r == nil:
		return ""
	case r.Changes != nil:
		return ": " + r.Changes.Summary()
	case r.Drift != nil && !r.Drift.Detected:
		return ": no drift" + r.Drift.StateSummary()
	case r.Drift != nil:
		d := r.Drift
		counts := result.Plan{Create: d.Create, Update: d.Update, Replace: d.Replace, Delete: d.Delete}
		return ", and found differences: " + counts.Summary() + d.StateSummary()
	}
	return ""
}

func (s *Screen) printPlan(p *result.Plan) {
	s.Say("plan: %s", p.Summary())
	s.printChanges(p.Resources, p.Truncated)
	if p.Hash != "" { // an apply that only guards deletes has no hash
		fmt.Fprintln(s.Out, table.Printable(p.Hash)) // the only line meant for scripts
	}
}

func (s *Screen) printChanges(changes []result.Change, truncated bool) {
	for _, c := range changes {
		s.Say("  %s %s", c.Action, c.Address)
	}
	if truncated {
		s.Say("  and more")
	}
}

// printLock says who holds the lock after a run that did not succeed.
func (s *Screen) printLock(o *launch.Outcome, l *result.Lock) {
	switch {
	case l.Released:
		s.Say("the run released its lock %s", l.ID)
	case o.Pod != "" && (lock.Info{Who: l.Who}).Host() == o.Pod:
		s.Say("the run left its lock %s behind: the next launch releases it", l.ID)
	default:
		s.Say("the lock %s is held by %s for %s since %s", l.ID, l.Who, l.Operation, l.Created)
	}
}

// printState says where the state is after a run that did not succeed.
func (s *Screen) printState(e Ending, r *result.Result) {
	o := e.Run.Outcome
	saved := r.State
	switch {
	case o.Verdict == launch.Succeeded:
	case saved == nil && o.Verdict == launch.Interrupted && !o.Untouched && !r.Partial && r.Unsaved == nil:
		s.Say("its changes are in the state: the next launch continues from there")
	case saved == nil:
	case saved.Saved == result.SavedPushed, saved.Saved == result.SavedNormally:
		s.Say("the state was saved after all, with the changes of this run")
	case advice.WasOvertaken(o.Message) && saved.Where != "":
		s.Say("the state of this run is in %s; %s", saved.Where, advice.AfterOvertaken)
	case o.Recoverable():
		s.Say("the state is not saved (%s) %s: the next launch recovers what it can", saved.Saved, saved.Where)
	case saved.Saved == result.SavedRescued && o.StateTooLarge():
		s.Say("the state is in %s, but too large for its own Secret: %s doctor %s says what to do", saved.Where, s.Captf(), s.Target(e.Object))
	case saved.Saved == result.SavedRescued:
		_, set, _ := strings.Cut(saved.Where, "/")
		s.Say("the state is in %s: %s launch restore %s --backup %s --image IMAGE puts it back", saved.Where, s.Captf(), s.Target(e.Object), shell.Quote(set))
	default:
		s.Say("the state is not saved (%s) %s: %s doctor %s says what to do", saved.Saved, saved.Where, s.Captf(), s.Target(e.Object))
	}
}

// adviceFor returns advice for an error message about a flag or a file that captf launch has generated, or "" for any
// other message. These errors come from an older runner or from Terraform, so only their text identifies them.
func adviceFor(message string) string {
	switch {
	case strings.Contains(message, "flag provided but not defined"):
		return "the runner in this image is older than this command: name a newer one with --runner-image"
	case strings.Contains(message, "main.tf.json") && strings.Contains(message, "Unsupported attribute"):
		return "if the module no longer has an output of the last apply, name the others with --output-name, or keep all with --output-name ''"
	case strings.Contains(strings.Join(strings.Fields(message), " "), "no file exists at"):
		return "if you have that file beside the folder of -f, the Job did not get it: name it with --include"
	case strings.Contains(message, "Output refers to sensitive values"):
		return "if that output is from --output-name, name it with --sensitive-output instead"
	}
	return ""
}
