package recovery

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
)

// triggered is a replacement by replace_triggered_by whose old object is still in its place. No plan shows it once the
// change of its trigger is saved. A taint brings it back, shows everywhere, and ends with untaint.
type triggered struct {
	run   journal.Run
	entry journal.Entry
	stays bool // in the journal
	// createsFirst is the state's mark. A runtime deletes any other object before it changes the trigger, so no plan
	// forgets that replacement, and an object with the old ID may be the new one.
	createsFirst bool
}

// unfinishedTriggered returns those of a journal, which all stay until a run has dealt with them.
func unfinishedTriggered(j journal.Journal, state tfstate.File) (all []*triggered) {
	for _, run := range j.Runs {
		for _, e := range run.Entries {
			id, occupied := state.Current(e.Address)
			// A successor may have the old ID, and only a run that has refreshed knows that ID.
			mayBeSuccessor := e.ID != "" && e.ID == e.OldID || (e.Begun() && e.DeletesFirst && !e.StateOnly())
			mayBeOld := occupied && (id == e.OldID || e.OldID == "") && !mayBeSuccessor && sameLineage(run, state)
			if e.Triggered && mayBeOld && !state.Tainted(e.Address) {
				all = append(all, &triggered{run: run, entry: e, stays: true, createsFirst: state.CreatesFirst(e.Address)})
			}
		}
	}
	return all
}

// debt is whether a triggered replacement still has to be brought back.
type debt int

const (
	owed     debt = iota
	recurs        // its triggers are as they were, so the next plan shows it if the root still asks for it
	doubtful      // the inputs have changed, and nothing shows that the change of a trigger was saved
)

// debt goes by the resource's present triggers, and by the fingerprints of the present state.
func (t *triggered) debt(triggers []string, now map[string]string, sameInputs bool) debt {
	var isSaved, mayBeSaved bool // an instance with other keys may be the trigger of another object
	for at, before := range t.run.Triggers {
		if slices.Contains(triggers, address.WithoutKeys(at)) && now[at] != before {
			mayBeSaved = true
			isSaved = isSaved || address.ShareKeys(at, t.entry.Address)
		}
	}
	// Any other trigger may have changed in the cloud, and a refresh then takes that change for done.
	hasRealTrigger := slices.ContainsFunc(triggers, func(at string) bool { return !journal.Entry{Address: at}.StateOnly() })
	switch {
	case len(triggers) == 0 && !sameInputs:
		return doubtful
	case isSaved || t.entry.Owed:
		return owed
	case len(triggers) > 0 && !hasRealTrigger && !mayBeSaved && t.run.Triggers != nil:
		return recurs
	case sameInputs:
		return owed
	}
	return doubtful
}

// renewTriggered taints the objects whose replacement is owed. It follows the imports, which may bring a successor.
func (r *Recovery) renewTriggered(ctx context.Context) error {
	if len(r.triggered) == 0 || r.Destroys {
		return nil
	}
	state, err := r.Pull(ctx)
	if err != nil {
		return err
	}
	tainted := map[string]bool{}
	for _, t := range r.triggered {
		at := t.entry.Address
		id, _ := state.Current(at)
		now, _ := recorder.Fingerprints(t.run.ID, state.Bytes) // Pull has checked the state
		sameInputs := t.run.Inputs != "" && t.run.Inputs == r.Root.Digest(t.run.ID) && r.hasSameFiles(t.run)
		t.stays = false
		switch debt := t.debt(r.Root.Triggers(at), now, sameInputs); {
		case debt == recurs, id != t.entry.OldID && t.entry.OldID != "", state.Tainted(at):
		case debt == doubtful, id != t.entry.OldID:
			r.Recorder.DoubtTriggered(at)
		case r.resumes() || slices.Contains(r.Steps.Args.Replace, at): // this apply replaces it, unless its plan is refused
			t.stays, t.entry.Owed = true, true
			r.Recorder.ExpectTriggered(at, true)
		case t.createsFirst:
			tainted[at] = true
		default:
			r.Recorder.DoubtTriggered(at)
		}
	}
	if len(tainted) == 0 {
		return nil
	}
	r.Steps.Console.Warn("an interrupted apply was to replace these for replace_triggered_by, so they are tainted, and an apply replaces them",
		"resources", strings.Join(slices.Sorted(maps.Keys(tainted)), ", "))
	return r.edit(ctx, func(doc *tfstate.Document) { doc.Taint(tainted) })
}

func (r *Recovery) resumes() bool {
	return r.Op == naming.Apply && r.Resumption.Resumes(r.Waits.ExpectPlan)
}

// leavesAllToApproval reports whether the journal has only triggered replacements, and the run resumes the approval that
// makes those. No recovery then writes the state.
func (r *Recovery) leavesAllToApproval(j journal.Journal) bool {
	hasMore := func(run journal.Run) bool {
		return run.Busy || run.Rescue != "" || slices.ContainsFunc(run.Entries, func(e journal.Entry) bool { return !e.Triggered || e.Begun() })
	}
	return len(r.triggered) > 0 && r.resumes() && !slices.ContainsFunc(j.Runs, hasMore)
}

// lacksTriggered reports whether a plan that is made before a recovery may lack a replacement.
func (r *Recovery) lacksTriggered() bool {
	return !r.Destroys && slices.ContainsFunc(r.triggered, func(t *triggered) bool {
		return t.createsFirst && !slices.Contains(r.Steps.Args.Replace, t.entry.Address)
	})
}

func (r *Recovery) hasSameFiles(run journal.Run) bool { return run.Files == r.Root.FilesDigest(run.ID) }

// withTriggered returns what is left of a dead run, with the marks of those of its replacements that stay, and no others.
func withTriggered(left, run journal.Run, all []*triggered) journal.Run {
	for i := range left.Entries {
		left.Entries[i].Triggered, left.Entries[i].Owed = false, false
	}
	for _, t := range all {
		isIt := func(e journal.Entry) bool { return e.Address == t.entry.Address }
		isDismissed := !slices.ContainsFunc(run.Entries, isIt)
		if t.run.ID != run.ID || !t.stays || isDismissed {
			continue
		}
		if !slices.ContainsFunc(left.Entries, isIt) {
			left.Entries = append(left.Entries, journal.Entry{Address: t.entry.Address, Status: journal.Planned, Replaces: true, OldID: t.entry.OldID})
		}
		e := &left.Entries[slices.IndexFunc(left.Entries, isIt)]
		e.Triggered, e.Owed, left.Triggers = true, t.entry.Owed, run.Triggers
	}
	return left
}
