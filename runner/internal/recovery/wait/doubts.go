package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// recordingWait runs a wait for the cut-off updates that [Waiter.noteAwaited] has last named, and records how it ends.
func (w *Waiter) recordingWait(ctx context.Context, wait func() error) error {
	err := wait()
	record := approval.Ledger{CutOff: w.Resumption.CutOff()}
	addresses := record.Updates(func(u approval.Update) bool { return u.Wait == approval.Awaited })
	if len(addresses) == 0 {
		return err
	}
	timedOut := errors.Is(err, errWaitedTooLong) || errors.Is(err, failure.ErrDeadline)
	isHopeless := errors.Is(err, errRolloutFailed) || errors.Is(err, errUnreadable)
	switch {
	case err != nil && failure.ByCtrlC(w.Steps.Stop):
		return w.giveUpWait(ctx, addresses, err)
	case timedOut || isHopeless:
		return w.endWait(ctx, addresses, err)
	case err != nil && w.Steps.Stop.Cause() != nil: // a cancel of the launch gives the wait up
		return withAdvice(err, "unless the launch was cancelled, the same command waits again, and so does a new plan that changes only its dependents")
	}
	w.noteAwaited(ctx, nil)
	return err
}

// noteAwaited records that the run now waits for these updates, and for no others. A timeout or a cancel affects
// only these, so an update that has settled meanwhile can still stop the next run.
func (w *Waiter) noteAwaited(ctx context.Context, addresses []string) {
	w.record(ctx, func(r *approval.Ledger) {
		for at, update := range r.CutOff {
			switch {
			case update.Wait == approval.GivenUp:
			case slices.Contains(addresses, at):
				r.NoteWait(at, approval.Awaited)
			default:
				r.NoteWait(at, approval.NotAwaited)
			}
		}
	})
}

// keepsAskingAbout reports whether only a person may give up the update at an address. A resumed apply gives up its own,
// because that helps only the apply of a new plan: the same command stops again.
func (w *Waiter) keepsAskingAbout(at string) bool {
	_, isOwn := w.resumed[at]
	return w.KeepAsking && !isOwn
}

// endWait records that these updates have ended the run with err, and adds the ways on to err.
func (w *Waiter) endWait(ctx context.Context, addresses []string, err error) error {
	var asked, givenUp []string
	for _, at := range addresses {
		if w.keepsAskingAbout(at) || w.EndsApproval(err) {
			asked = append(asked, at)
		} else {
			givenUp = append(givenUp, at)
		}
	}
	if len(givenUp) > 0 {
		err = w.giveUpWait(ctx, givenUp, err)
	}
	if len(asked) == 0 {
		return err
	}
	w.record(ctx, func(r *approval.Ledger) {
		for _, at := range asked {
			r.NoteHeldUp(at, w.ExpectPlan)
		}
	})
	w.leadWithAnswer(err, asked)
	return withAdvice(err, "a repeat does not get past that until it is settled: to go on without it, run `"+w.dismissal(asked)+"`, or approve another plan that has changes")
}

// maxAnswered is how many addresses leave room for a reason in a tail. The next retry asks about the others.
const maxAnswered = 2

// leadWithAnswer puts the command that answers err at the start of its tail. CAPTF shows nothing else, and a long tail loses its end.
func (w *Waiter) leadWithAnswer(err error, addresses []string) {
	f, failed := errors.AsType[*failure.Error](err)
	if !failed || !w.OffersNextPlan {
		return
	}
	var reasons []string
	for _, r := range f.Resources {
		reasons = append(reasons, r.Address+": "+r.Summary)
	}
	f.Tail = fmt.Sprintf("no resource was changed: check the following, and then answer with `%s`\n%s",
		w.dismissal(addresses[:min(len(addresses), maxAnswered)]), cmp.Or(strings.Join(reasons, "\n"), f.Tail, f.Err.Error()))
}

// dismissal returns the command that takes these addresses off the record.
func (w *Waiter) dismissal(addresses []string) string {
	var flags []string
	for _, at := range addresses {
		flags = append(flags, "--dismiss", shell.Quote(at))
	}
	return w.Command(flags...)
}

// giveUpWait records that these updates hold up no new plan any more, since that may be the only way to a fix. It
// adds that to the error with which the wait has ended.
func (w *Waiter) giveUpWait(ctx context.Context, addresses []string, err error) error {
	recorded := w.record(ctx, func(r *approval.Ledger) {
		for _, at := range addresses {
			r.NoteWait(at, approval.GivenUp)
		}
	})
	if !recorded {
		return err
	}
	if w.resumesApply() {
		return withAdvice(err, "the apply of a new plan does not wait for that, and only warns")
	}
	return withAdvice(err, "from now on any apply, even this command, only warns of that and changes its dependents")
}

func withAdvice(err error, advice string) error {
	if f, ok := errors.AsType[*failure.Error](err); ok {
		f.Err = fmt.Errorf("%w; %s", f.Err, advice)
	}
	return err
}

// record edits the record of cut-off updates. A run goes on if that fails.
func (w *Waiter) record(ctx context.Context, edit func(*approval.Ledger)) (recorded bool) {
	err := w.Resumption.EditCutOff(ctx, edit)
	if err != nil {
		w.Steps.Console.Warn("the record of interrupted updates could not be written, so the next apply may wait, stop or warn again", "error", err)
	}
	return err == nil
}

// recordDoubts keeps the updates on record that something speaks against, and ends the doubts that a status has settled.
func (w *Waiter) recordDoubts(ctx context.Context, updates []*openStep) {
	w.record(ctx, func(r *approval.Ledger) {
		for _, s := range updates {
			known := r.CutOff[s.address]
			if provider.GroupDiffers(known.Group, s.change.Before, s.change.After) {
				r.NoteGroup(s.address, approval.GroupChanged)
			}
			switch {
			case s.doubt() != "":
				r.NoteDoubt(s.address, s.doubt())
			case s.isSeenReady() && known.InDoubt() && known.Doubt != approval.Unchecked:
				r.Dismiss(s.address)
			}
		}
	})
}

// RecordUnsent keeps the updates on record whose unsent secrets have stopped a run.
func (w *Waiter) RecordUnsent(ctx context.Context, stop cause.Stop) {
	w.record(ctx, func(r *approval.Ledger) {
		for _, o := range stop.Objects {
			if o.Kind == cause.Unsent {
				r.NoteDoubt(o.Address, approval.Unchecked)
			}
		}
	})
}

// Converged is called once an apply or a destroy has succeeded. It forgets the updates that are not in doubt, unless
// the run had targets.
func (w *Waiter) Converged(ctx context.Context) {
	if len(w.Steps.Args.Targets) == 0 {
		w.record(ctx, func(r *approval.Ledger) {
			maps.DeleteFunc(r.CutOff, func(_ string, u approval.Update) bool { return !u.InDoubt() })
			if w.Op == naming.Destroy { // their resources are gone
				r.Actions = nil
			}
		})
	}
	w.ForgetRemoved(ctx)
}

// ForgetRemoved forgets the updates of the resources that have left the state.
func (w *Waiter) ForgetRemoved(ctx context.Context) {
	if len(w.Resumption.CutOff()) == 0 {
		return
	}
	state, err := w.Pull(ctx)
	if err != nil {
		return // they stay until the next apply
	}
	w.record(ctx, func(r *approval.Ledger) {
		maps.DeleteFunc(r.CutOff, func(at string, _ approval.Update) bool {
			_, isInState := state.Current(at)
			return !isInState
		})
	})
}
