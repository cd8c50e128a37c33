package next

import (
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Step is the advice for a stopped run: what has happened, and what a person has to do next.
type Step struct {
	// Waits is what the stack needs first from a person, such as a recovery, a plan or an approval. It is empty for a
	// run that changes no resources.
	Waits history.Wait
	// Story says what has happened, in a few sentences.
	Story []string
	// Parts says what to do, in order.
	Parts []Part
	// Asks has the addresses of the resources about which Parts asks a question.
	Asks []string
	// OnlyRepeats is true if Parts says no more than to remove the cause of a failure, and to launch the same command.
	OnlyRepeats bool
}

const removeCause = "Remove the cause, and launch it again:"

const wrongPlace = "If the login is wrong, correct it first. Only an approved plan accepts another place."

// Part is a sentence, and the commands that it introduces. Either may be missing.
type Part struct {
	Text     string   `json:"text,omitempty"`
	Commands []string `json:"commands,omitempty"`
	Role     Role     `json:"role,omitempty"`

	needsValues bool // a command has a --var whose value has to come from the person's shell
}

// Role says whether the commands of a part have to be run.
type Role string

// The roles of a [Part]. The commands of a Needed part have to be run.
const (
	Needed Role = ""
	Look   Role = "look"   // the commands only show something
	Choice Role = "choice" // the commands are one of several alternatives, between which a person has to choose
)

func say(text string, commands ...string) Part { return Part{Text: text, Commands: commands} }

// advise turns a lower-case clause from package advice into a part with a full sentence. The command may be empty.
func advise(clause, command string) Part {
	sentence := capital(clause)
	if command == "" {
		return say(sentence + ".")
	}
	return say(sentence+":", command)
}

func capital(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

func (p Part) as(role Role) Part {
	p.Role = role
	return p
}

// Line returns the step's commands in one line: those that only show something, and then those that have to be run. It
// leaves out the alternatives between which a person has to choose.
func (s Step) Line() string {
	byRole := map[Role][]string{}
	for _, p := range s.Parts {
		byRole[p.Role] = append(byRole[p.Role], p.Commands...)
	}
	looks := strings.Join(byRole[Look], ", and ")
	needed := strings.Join(byRole[Needed], " && ")
	if looks == "" || needed == "" {
		return looks + needed
	}
	return "look first: " + looks + "; then: " + needed
}

// Step decides what a person has to do next, and puts that into words. It is a pure function.
func (f Facts) Step(w Words) Step {
	questions := f.openQuestions()
	s := Step{Story: f.story(w, questions), Parts: slices.Concat(f.hazardChecks(), f.unlockReleases(), f.remedies(w))}
	waits, way := f.wayOn(w, len(questions) > 0)
	s.Waits = waits
	s.OnlyRepeats = len(s.Parts) == 0 && len(way) == 1 && way[0].Text == removeCause
	if slices.ContainsFunc(way, func(p Part) bool { return p.needsValues }) {
		way = slices.Insert(way, 0, say("No values are printed, so your shell needs each variable that is named below, with the value of that run."))
	}
	if len(questions) == 0 {
		s.Parts = append(s.Parts, way...)
		return s
	}
	s.Waits = history.Recovery
	for _, q := range questions {
		s.Asks = append(s.Asks, q.Address)
	}
	s.Parts = append(s.Parts, f.ask(w, questions, s.Asks)...)
	goesOnWithApproval := f.whyNewPlan() == ""
	if goesOnWithApproval && slices.ContainsFunc(s.Asks, f.dismissalNeedsPlan) {
		way = []Part{say("The next command depends on your answer, so ask again after it:", w.command("doctor"))}
	}
	s.Parts = append(s.Parts, way...)
	return s
}

// wayOn returns what the stack needs next, and the advice for it: to restore, recover, plan again, approve a newer
// plan, or repeat the command. The person follows it after dealing with the resources that have stopped the run.
func (f Facts) wayOn(w Words, hasQuestions bool) (history.Wait, []Part) {
	why := f.whyNewPlan()
	newer := f.newerPlan()
	recoverFirst := f.recoverFirst(w)
	hasHashlessPlan := f.Plan != nil && f.Plan.Plan.Hash == "" && !hasQuestions
	if hasQuestions || f.recoveryIsDue() { // Until the recovery is done, no plan shows what an apply would do.
		newer = nil
	}
	switch {
	case f.lacksSavedState() && advice.WasOvertaken(f.Latest().Message):
		return history.Restore, []Part{say("Its state was set aside, and "+advice.AfterOvertaken+":", w.command("state rescue")).as(Look), say("Only then create the Job again.")}
	case f.lacksSavedState():
		return history.Restore, []Part{say("Its state has to be restored first:", w.command("state rescue")).as(Look), say("Only then create the Job again.")}
	case why == "" && hasHashlessPlan:
		return history.Recovery, []Part{recoverFirst}
	case why != "" && newer == nil && (hasHashlessPlan || f.recoveryIsDue()):
		return history.Recovery, append([]Part{say(why), recoverFirst}, f.planAgain(w)...)
	case why != "" && newer == nil:
		return history.Plan, append([]Part{say(why)}, f.planAgain(w)...)
	case why != "":
		return history.Approval, append([]Part{say(why)}, f.offer(w, newer, Needed)...)
	case newer != nil && (f.failedByItself() || f.Superseded): // the newer plan is likely to be the fix
		return history.Approval, append(f.offer(w, newer, Needed), say("If that plan is not the fix, remove the cause, and repeat the "+f.attempt()+" that has failed."))
	case newer != nil:
		return history.Approval, append(f.repeat(w, hasQuestions), f.offer(w, newer, Choice)...)
	}
	return f.waitsForRepeat(), f.repeat(w, hasQuestions)
}

// whyNewPlan returns a sentence that says why a new plan is needed. It returns "" if the person can repeat the same
// command.
func (f Facts) whyNewPlan() string {
	run := *f.repeated()
	if !changesResources(run.Op) {
		return ""
	}
	run.Approved = f.approved(&run)
	if f.Approvals != nil {
		by, ended := run.ApprovalEnded(f.Approvals)
		switch {
		case ended && by != "":
			return "Its approval was ended by " + by + "."
		case ended:
			return "Its approval was used or cancelled."
		}
	}
	madeOnce := f.dismissedOnce()
	replaces := f.command(&run).Value("replace") != ""
	switch {
	case f.isCancelled(&run):
		return "What was cancelled needs a new plan."
	case run.Reason == string(result.ReasonCopy):
		return "The run may have gone on after the backup."
	case f.Overtaken != "":
		return "The later job " + f.Overtaken + " has changed the stack."
	case run.Reason == string(result.ReasonWrongPlace) && !f.recoveryIsDue(): // an approval would not help a recovery that is in the wrong place
		return wrongPlace
	case f.stop().NeedsPlan || len(f.objects(cause.HalfMade)) > 0 || f.hazards().WriteOnly != "" || f.hazards().Actions != "":
		return "The same " + f.same() + " would not finish it."
	case len(madeOnce) > 0:
		return "The approval does not cover a second create of " + Some(madeOnce) + "."
	case run.Refused() && run.Reason != string(result.ReasonDeclined) && len(f.stop().Objects) == 0:
		return "The same " + f.same() + " would be refused again."
	case replaces && run.Approved == "" && f.Run.Unfinished:
		return "Without an approval, --replace could replace an object twice."
	case f.goesBack():
		return "The rollback needs a new plan. If you still want the upgrade that was interrupted, skip the rollback and the plan, and repeat its " + f.attempt() + "."
	}
	return ""
}

func (f Facts) failedByItself() bool {
	run := f.repeated()
	return run.Outcome == string(launch.Failed) && !run.CutOff() && len(f.stop().Objects) == 0
}

func (f Facts) waitsForRepeat() history.Wait {
	op := f.repeated().Op
	asksInItsLogOnly := f.Latest().Reason == string(result.ReasonRecovery) && len(f.stop().Objects) == 0
	switch {
	case asksInItsLogOnly || op == naming.Recover:
		return history.Recovery
	case op == naming.Destroy:
		return history.Destroy
	case op == naming.Apply:
		return history.Apply
	}
	return ""
}

// repeat returns the advice to run the same command again, with what to check or correct first.
func (f Facts) repeat(w Words, hasQuestions bool) (parts []Part) {
	run := f.judged(f.repeated())
	latest := f.judged(f.Latest())
	text := "Launch it again:"
	inspect := func(text string) {
		if w.PodLog != nil && f.Latest().Plain != nil {
			parts = append(parts, say(text, w.logOf(f.Latest())).as(Look))
		} else if w.Inspect != nil && latest.UID != "" {
			parts = append(parts, say(text, w.Inspect(latest)).as(Look))
		}
	}
	switch {
	case hasQuestions:
		text = "After your answer, launch it again:"
	case run.Op == naming.Exec || run.Op == naming.Restore:
		text = "Check what the state has now, before you launch it again:"
	case run.Outcome.Reason == launch.ReasonOOMKilled:
		text = "Raise --memory, and launch it again:"
	// the runner never started, for example because its image could not be pulled
	case run.Outcome.Result == nil && run.Outcome.Untouched:
		inspect("It had not started, so find out what stopped it:")
	case latest.Outcome.Reason == string(result.ReasonWrongPlace) && (run.Op == naming.Drift || run.Op == naming.Refresh):
		return []Part{say(wrongPlace), w.launch(planAnew, relaunch.Recorded().Plan())}
	case latest.Outcome.Verdict == launch.Failed && !f.Latest().CutOff() && len(f.stop().Objects) == 0:
		inspect("This shows more:")
		text = removeCause
		corrected, tookRecordedRoot := f.command(f.repeated()).NamingRoot()
		if f.approved(f.repeated()) != "" {
			parts = append(parts, say("If the cause is in the root, its correction needs a new plan."))
			corrected = corrected.Plan()
		}
		if run.Op == naming.Destroy && tookRecordedRoot {
			parts = append(parts, w.launch("It had the root of the last apply. To use a corrected one instead, name that with -f or --root:", corrected).as(Choice))
			text = "If the cause is elsewhere, remove it, and launch it again:"
		}
		parts = append(parts, f.warnOfTainted()...)
	case len(f.objects(cause.HelmPending, cause.Busy, cause.Deleting)) > 0:
		text = "Then launch it again:"
	}
	if !hasQuestions {
		parts = append(parts, f.mayStopAgain()...)
	}
	if f.isPlain() {
		return append(parts, createAgain(text))
	}
	return append(parts, w.launch(text, f.command(f.repeated())))
}

// warnOfTainted warns that the repeated apply will stop for a new approval if a failed create has left a tainted
// object, because the approval does not cover its replacement. A failed create may also leave nothing. Only the state
// shows which, so the warning says "may" if the state was not read.
func (f Facts) warnOfTainted() []Part {
	addresses := f.FailedCreates()
	text := "A failed create may have left %s tainted. If so, "
	if f.State.Instances != nil {
		addresses = slices.DeleteFunc(addresses, func(at string) bool { return !f.State.Tainted(at) })
		text = "A failed create has left %s tainted, so "
	}
	if len(addresses) == 0 {
		return nil
	}
	return []Part{say(fmt.Sprintf(text+"the same %s will stop for a new approval of the replacement.", Some(addresses), f.same()))}
}

// FailedCreates returns the addresses whose create has failed with an error during the approved apply.
func (f Facts) FailedCreates() (addresses []string) {
	for at, r := range f.approvedSteps() {
		if r.Create == approval.Failed {
			addresses = append(addresses, at)
		}
	}
	slices.Sort(addresses)
	return addresses
}

// hazards returns the resources that a person has to check before a repeat, as the original stopped run has recorded
// them. It ignores the retry, which has changed nothing and so has not removed any hazard.
func (f Facts) hazards() handover.Hazards {
	if h := f.Jobs[f.Run.UID].Handover; h != nil {
		return h.Hazards
	}
	return handover.Hazards{}
}

// hazardChecks says what a person has to look at before anything runs again.
func (f Facts) hazardChecks() (parts []Part) {
	isUnknown := f.Jobs[f.Run.UID].Handover == nil && changesResources(f.Run.Op) && f.Run.CutOff() && !f.Run.Untouched
	if isUnknown {
		return []Part{say("If the root has provisioners, first check that they can run again.")}
	}
	for _, check := range advice.Checks(f.hazards()) {
		parts = append(parts, advise(check, ""))
	}
	return parts
}
