// Package recovery brings into the state the objects that killed or stopped runs have left. It changes no infrastructure.
//
//  1. Package recorder has left an entry in the journal for each create, and a receipt for each that a cloud accepted.
//  2. Once the lock is free, each entry is compared with the state. What the state lacks is a finding (finding.go).
//  3. A finding that may have an object gets an import attempt on the worklist (worklist.go).
//  4. The attempt offers an import ID: the entry's own, one from a receipt (assignment.go), or one from package search.
//  5. One plan imports all the offers. That plan is never applied (import.go). Each import gets the values that its
//     create would have saved (mend.go).
//  6. Each imported object is checked: it has to be the planned one, and the dead run has to have made it (attempt.go).
//     A Kubernetes object can show that by its age (byage.go).
//  7. Once it is ready (slowcreate.go), it is pushed into the state, tainted if only a new create can finish it (halfmade.go).
//  8. Steps 4 to 7 are repeated while an attempt has something left to try (rounds.go).
//  9. The journal keeps the rest. The run names it, and stops if an apply could create an object twice (report.go).
//
// Each step moves a finding from one outcome to the next (outcome.go). docs/architecture.md has a diagram of those.
//
// An object that a stop has left tainted is in the state already. It loses the taint by the rules of step 7 (stopped.go).
// One that a checkpoint has saved before its provisioners had ended gets a taint (provisioner.go). So does the old object of a
// replacement that a trigger has asked for (triggered.go). No object leaves the state on the journal's word if somebody
// may have applied since the kill (trust.go).
//
// The cloud may also still be working on an update or a delete that was cut off. Package wait deals with that.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/helm"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/recovery/wait"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/state/rescue"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// Parts are what the commands of a run go through.
type Parts struct {
	Dir        *workdir.Dir
	Root       *input.Root
	Backend    backend.Backend
	Steps      *step.Runner
	Runtime    command.Runtime
	Locks      *locking.Tracker
	Saver      *rescue.Saver
	Recorder   *recorder.Recorder
	Resumption *resume.Tracker
	Waits      *wait.Waiter
}

// Recovery is the part of one run that uses the journal.
type Recovery struct {
	Parts
	// StopOnUnknown keeps a run from changing resources while an object may exist outside the state.
	StopOnUnknown bool
	// StopOnCutOff does that only for a create that was cut off.
	StopOnCutOff bool
	// StopOnSought does that only while such a create is still searched for (repeat.go).
	StopOnSought bool
	// IsOwnObject reports whether the state is that of an object of CAPTF. If it is nil, tags prove nothing (bytags.go).
	IsOwnObject func(naming.Object) bool
	// AdoptByName lets the planned name stand in for a new parent (byname.go). It is only for an apply without an approval.
	AdoptByName bool
	// AdvisesByName is true if a person could repeat the run with AdoptByName.
	AdvisesByName bool
	// SearchDelay is how long after the end of a run a cloud is trusted to show what it was creating.
	SearchDelay time.Duration
	// Op is the operation of the run.
	Op naming.Op
	// Destroys is true for a destroy, and for the plan of one.
	Destroys bool
	// Cluster reads the Secrets of Helm releases. It may be nil.
	Cluster helm.Cluster

	command  string           // with which a person edits the journal
	done     result.Recovery  // without the resources
	dead     map[string]bool  // the runs that were in the journal while the lock was free
	trust    map[string]trust // in each of those runs, by its ID; empty unless a recovery was pending
	erased   []journal.Run    // as they were before this run erased the digests of their inputs
	worklist worklist
	refusals []string  // what the runtime said about imports that failed
	findings []finding // as last reported
	due      bool      // [result.Recovery.Due]

	triggered []*triggered // the replacements that the dead runs have not made

	leftToDestroy map[string]bool // the addresses whose entries the journal keeps until a destroy has taken their objects

	withoutImport []string // the types of which a provider has said that it cannot import them
}

// NameJournal sets the flags by which captf state recover finds the journal.
func (r *Recovery) NameJournal(flags ...string) {
	r.command = "captf state recover"
	for _, flag := range flags {
		r.command += " " + shell.Quote(flag)
	}
}

// Command returns the command with which a person edits the journal. The flags are quoted already.
func (r *Recovery) Command(flags ...string) string {
	return r.Steps.Console.Command(strings.Join(append([]string{r.command}, flags...), " "))
}

// Recover comes before the first command that builds on the state. It pushes rescued states and, if
// the operation changes resources, finds and imports what they lack. It returns an error unless that is
// safe now.
func (r *Recovery) Recover(ctx context.Context, changes bool, run step.RunFunc) error {
	err := r.recoverJournal(ctx, changes, run)
	if err != nil {
		return err
	}
	return r.Waits.AwaitCutOff(ctx, run)
}

func (r *Recovery) recoverJournal(ctx context.Context, changes bool, run step.RunFunc) error {
	j, err := r.readAtRest(ctx, run)
	if err != nil || !j.Pending() {
		found := triage(j, tfstate.File{})
		if err != nil || !changes {
			r.report(found, changes, nil)
			return err
		}
		questions := r.stuck(found)
		r.report(found, changes, questions)
		return r.blocked(j, questions)
	}
	defer r.Dir.TrustProviders()()
	r.judgeTrust(ctx, j)
	if err := r.pushRescued(ctx, j); err != nil {
		return err
	}
	state, err := r.pullInOrder(ctx)
	if err != nil {
		return err
	}
	state, err = r.withoutEmptyIdentities(ctx, j, state)
	if err != nil {
		return err
	}
	r.triggered = unfinishedTriggered(j, state)
	if changes && !r.leavesAllToApproval(j) {
		found := r.triage(j, state)
		r.worklist = newWorklist(j, found, state, r.Root.Digest)
		sought := addresses(r.worklist.attempts, func(*attempt) bool { return true })
		if err := r.Resumption.Recovering(ctx, j, sought); err != nil {
			return err
		}
		resources := len(r.worklist.attempts) + len(r.worklist.stopped) + len(r.worklist.unprovisioned)
		if resources > 0 {
			r.reportResult(found, changes) // in case this run is killed too
			r.Steps.Console.Info("recovering what an earlier run was creating, before anything else", "resources", resources)
			if err := r.workOff(ctx, j, state, run); err != nil {
				return r.duringRecovery(err)
			}
			r.Steps.Report.NoRecovery() // there may be nothing left to report
		}
	}
	if changes {
		if err := r.renewTriggered(ctx); err != nil {
			return err
		}
	}
	state = r.worklist.withoutReplaced(state)
	findings := func(j journal.Journal) []finding { return r.worklist.withOutcomes(r.triage(j, state)) }
	found := findings(j)
	r.leftToDestroy = addresses(found, func(f finding) bool { return f.destroyOnly() || f.awaitsTaint() })
	found = r.inTheWay(found)
	stuck := r.stuck(found)
	changesNow := changes && len(stuck) == 0
	mayStop := changes && !r.worklist.onlyRemakesSettings(r.Steps.Args.Targets)
	var questions []finding
	if mayStop {
		questions = stuck
	}
	r.report(found, changesNow, questions)
	unanswered := r.blocked(j, questions) // it prints them now, so the log has them even if another error ends the run
	if changesNow {
		if err := r.forgetHalfDone(ctx, found); err != nil {
			return err
		}
	}
	if err := r.settle(ctx, findings, changesNow); err != nil {
		return err
	}
	if !mayStop {
		return nil
	}
	if err := r.Waits.WorkloadFailure(); err != nil {
		return err
	}
	return unanswered
}

// Due reports whether objects still wait for a recovery, after [Recovery.Recover].
func (r *Recovery) Due() bool { return r.due }

// Unknown returns the creates whose objects may exist outside the state, after [Recovery.Recover].
func (r *Recovery) Unknown() (entries []journal.Entry) {
	for _, f := range r.findings {
		if f.fate() == result.FateUnknown {
			entries = append(entries, f.encode())
		}
	}
	return entries
}

// Converged ends the search for what is still unknown, once an apply or destroy has succeeded. Until
// then each run looks again, since whatever made it fail may have made the search fail too.
func (r *Recovery) Converged(ctx context.Context) {
	if len(r.Steps.Args.Targets) > 0 {
		return
	}
	r.forgetDestroyed(ctx)
	r.closeAwaiting(ctx)
	if !slices.ContainsFunc(r.worklist.attempts, func(a *attempt) bool { return !a.isSettled() }) {
		return
	}
	_ = r.update(ctx, func(j *journal.Journal) { // otherwise the next run looks once more
		for i, run := range j.Runs {
			if r.dead[run.ID] {
				j.Runs[i].Made = nil
				j.Runs[i].Receipts = nil
				for k := range run.Entries {
					run.Entries[k].Search = false
				}
			}
		}
	})
}

// Restored ends the recovery of a state that a person has replaced: nothing is pushed or
// imported any more. What that state lacks is still named.
func (r *Recovery) Restored(ctx context.Context, run step.RunFunc) error {
	j, err := r.readAtRest(ctx, run)
	if err != nil || !j.Pending() {
		return err
	}
	state, err := r.Pull(ctx)
	if err != nil {
		return err
	}
	findings := func(j journal.Journal) []finding { return abandoned(triage(j, state)) }
	r.report(findings(j), true, nil)
	return r.settle(ctx, findings, true)
}

// readAtRest returns the journal. A runtime creates only while it holds the lock, so a run that was in
// the journal before the lock was free creates nothing more.
func (r *Recovery) readAtRest(ctx context.Context, run step.RunFunc) (journal.Journal, error) {
	r.dead = map[string]bool{}
	mayBeAlive := func(run journal.Run) bool { return !r.dead[run.ID] }
	for {
		j, err := r.read(ctx)
		if err != nil || !j.Pending() || !slices.ContainsFunc(j.Runs, mayBeAlive) {
			return j, err
		}
		if err := r.awaitFreeLock(ctx, run); err != nil {
			return journal.Journal{}, err
		}
		for _, run := range j.Runs {
			r.dead[run.ID] = true
		}
	}
}

func (r *Recovery) awaitFreeLock(ctx context.Context, run step.RunFunc) error {
	if err := r.Locks.Wait(ctx, step.Recover); err != nil || r.Locks.SeenFree(ctx) {
		return err
	}
	out, err := run(ctx, step.Command{Name: step.LockProbe, Args: runtime.Args.ProbeLock, Locks: true, Quiet: true})
	if out.Class == runtime.FailureConfig {
		return nil // it had the lock, and found no state
	}
	return err
}

func (r *Recovery) read(ctx context.Context) (journal.Journal, error) {
	if r.Recorder.Journal == nil {
		return journal.Journal{}, nil
	}
	ctx, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
	defer cancel()
	j, err := r.Recorder.Journal.Read(ctx)
	return j, r.tolerate(err)
}

func (r *Recovery) update(ctx context.Context, change func(*journal.Journal)) error {
	ctx, cancel := timeout.AfterStep(ctx, r.Steps.Stop)
	defer cancel()
	return r.tolerate(r.Recorder.Journal.Update(ctx, func(j *journal.Journal) error { change(j); return nil }))
}

// tolerate returns the failure for an error of the journal. Missing rights only cause a warning.
func (r *Recovery) tolerate(err error) error {
	reason := failure.ReasonOf(err)
	switch {
	case err == nil:
		return nil
	case reason == result.ReasonRBAC:
		r.Recorder.WarnNoJournal(err)
		return nil
	case r.Steps.Stop.Cause() != nil:
		return failure.Interrupted(r.Steps.Stop, step.Recover, "the step was interrupted")
	case errors.Is(err, journal.ErrUnreadable):
		return failure.New(result.ReasonRecovery, step.Recover, fmt.Errorf("%w: use the runner that wrote it, or look for what it names and delete it", err))
	case failure.DiskFull(err):
		return failure.New(result.ReasonDisk, step.Recover, fmt.Errorf("%w: make room on that disk", err))
	}
	return failure.Request(step.Recover, err)
}

// settle rewrites the dead runs in the journal, keeping only the findings that the next run needs.
func (r *Recovery) settle(ctx context.Context, findings func(journal.Journal) []finding, changes bool) error {
	r.dropCopy(ctx)
	return r.updateUnlessAnswered(ctx, func(j *journal.Journal) {
		found := findings(*j)
		for i, run := range j.Runs {
			if r.dead[run.ID] {
				if changes {
					r.erased = append(r.erased, run)
				}
				j.Runs[i] = withTriggered(settled(r.worklist.withoutSpent(run), found, changes), run, r.triggered)
				j.Runs[i].Refreshed = run.Refreshed || r.Op != naming.Plan
			}
		}
	})
}

// NoteChanges takes in the end of a command that may change resources. If the command has begun a change, or was killed
// and so may have, [Recovery.RestoreInputs] no longer restores anything.
func (r *Recovery) NoteChanges(out step.Outcome) {
	if out.Output != nil && (len(out.Output.Changes) > 0 || !out.Concluded()) {
		r.erased = nil
	}
}

// RestoreInputs is for the end of a run, which has failed unless err is nil. Before it applies, a run erases the digests of the dead
// runs' inputs, because what it creates can change the values that a later plan shows. If it then fails without having
// begun a change, as with an expired login, the digests are still true. Without them the next run would claim that the
// root module has changed.
func (r *Recovery) RestoreInputs(ctx context.Context, err error) {
	if err == nil || len(r.erased) == 0 {
		return
	}
	_ = r.update(ctx, func(j *journal.Journal) { // otherwise the next run only asks more
		for _, before := range r.erased {
			for i, run := range j.Runs {
				if run.ID == before.ID && before.Inputs != "" {
					j.Runs[i].Inputs, j.Runs[i].Files = before.Inputs, before.Files
				}
			}
		}
	})
}
