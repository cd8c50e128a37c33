package launch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/internal/stored/tarball"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// changeListKey is the key of the list in the ConfigMap of [changesName].
const changeListKey = "changes.json"

// changeList returns what a Job was about to change, or nil if it has left no readable list.
func (c Clients) changeList(ctx context.Context, job string) (*result.ChangeList, error) {
	stored, err := c.configMap(ctx, changesName(job))
	if stored == nil {
		return nil, err
	}
	var list result.ChangeList
	if json.Unmarshal([]byte(stored.Data[changeListKey]), &list) != nil {
		return nil, nil // an error would keep the Job's outcome from ever being recorded
	}
	return &list, nil
}

// conclude returns the outcome of a finished Job. With an error it returns what the Job and its pods say.
func (c Clients) conclude(ctx context.Context, op naming.Op, w workload) (Outcome, error) {
	evidence, err := c.evidence(ctx, w)
	outcome := conclude(evidence)
	if err != nil || op != naming.Apply || outcome.Verdict == Succeeded {
		return outcome, err
	}
	list, err := c.changeList(ctx, w.job.Name)
	outcome.Unfinished = began(outcome.Result, list)
	return outcome, err
}

// began reports whether an apply has begun to change resources. Either argument may be nil.
func began(res *result.Result, list *result.ChangeList) bool {
	switch {
	case res != nil && res.Changes != nil:
		return true
	case res != nil && res.Error != nil && res.Error.Reason == jobmark.ReasonResumed: // an earlier pod has begun
		return true
	case list == nil:
		return false
	case res == nil || res.Error == nil: // the runner was killed after its plan
		return true
	}
	// A plan that fails can leave a list of changes too. An older runner, whose list has no Root, counts no changes
	// after an error, so only the error's reason tells a failed plan from a failed apply.
	return list.Root == nil && res.Error.Reason != result.ReasonConfig
}

// keepRecords updates the recorded root modules after an apply. config is the first of the apply's config Secrets.
func (b *booking) keepRecords(ctx context.Context, config rootstore.ConfigSecret) error {
	apply := b.Run
	if apply.Outcome.Unfinished {
		return b.keepUnfinished(ctx, config)
	}
	if apply.verdict() != Succeeded {
		return nil
	}
	next, err := recordOf(ctx, b.roots, config, apply.result())
	if err != nil {
		return err
	}
	if err := writeApplied(ctx, b.roots, apply, next); err != nil {
		return err
	}
	left := "" // removes what an earlier apply has left
	if next != nil && next.Digest != "" {
		left = apply.leftState()
	}
	if err := b.annotateState(ctx, map[string]string{provenance.AnnotationAppliedState: left}); err != nil {
		return err
	}
	isFirst := apply.StateVersion == "" && len(b.seen.Runs) == 1
	switch {
	case isFirst: // there are no older records to delete; this saves requests when many objects start at once
		return nil
	case apply.Scope.Targeted():
		return writeTargeted(ctx, b.roots, apply, next)
	}
	return b.roots.Delete(ctx, rootstore.Targeted, rootstore.Unfinished)
}

func (b *booking) keepUnfinished(ctx context.Context, config rootstore.ConfigSecret) error {
	apply := b.Run
	list, err := b.Clients.changeList(ctx, apply.Name)
	if err != nil {
		return err
	}
	res := apply.result()
	if list != nil && list.Root != nil { // the result may be lost or shortened
		res = &result.Result{Commit: list.Root.Commit, Ephemeral: list.Root.Ephemeral, Providers: list.Root.Providers, Modules: list.Root.Modules}
	}
	next, err := recordOf(ctx, b.roots, config, res)
	if next == nil {
		return err
	}
	slot := rootstore.Unfinished
	if apply.Scope.Targeted() {
		slot = rootstore.Targeted
		err = writeTargeted(ctx, b.roots, apply, next)
	} else {
		err = writeUnfinished(ctx, b.roots, apply, next)
	}
	if refusedForGood(err) {
		// A full quota may be why the apply has failed, and must not hold up the run that repairs that.
		b.log().Warn("the root of the unfinished apply could not be kept", "object", b.id.String(), "job", apply.Name, "error", err)
		return b.roots.Delete(ctx, slot) // a part of the record may have been written
	}
	return err
}

func writeUnfinished(ctx context.Context, roots rootstore.Store, apply *Run, next *Record) error {
	last, err := peekRecord(ctx, roots, rootstore.Unfinished)
	if err != nil {
		return err
	}
	if last != nil && !last.yieldsTo(next, false) {
		return nil
	}
	if err := storedFor(apply, next).write(ctx, roots, rootstore.Unfinished); err != nil {
		return err
	}
	return roots.Delete(ctx, rootstore.Targeted)
}

// writeTargeted updates the record of targeted applies. For an unfinished apply it keeps the root module. For a
// successful apply it leaves only a mark, if its inputs differ from those that a destroy would take. The mark has
// the [Record.Provenance], and [Record.Diverged] if the root module differs. next is nil if the apply keeps no record.
func writeTargeted(ctx context.Context, roots rootstore.Store, apply *Run, next *Record) error {
	diverged, hasOtherValues, err := diverges(ctx, roots, next)
	if err != nil {
		return err
	}
	if apply.Outcome.Unfinished {
		last, err := peekRecord(ctx, roots, rootstore.Targeted)
		if err != nil {
			return err
		}
		kept := storedFor(apply, next)
		kept.Diverged = diverged || (last != nil && last.Diverged)
		return kept.write(ctx, roots, rootstore.Targeted)
	}
	if !diverged && !hasOtherValues {
		return nil
	}
	last, err := readRecord(ctx, roots, rootstore.Targeted)
	if err != nil {
		return err
	}
	kept := cmp.Or(last, storedFor(apply, &Record{}))
	kept.Diverged = kept.Diverged || diverged
	if next != nil {
		kept.Provenance = cmp.Or(next.Provenance, kept.Provenance)
	}
	return kept.write(ctx, roots, rootstore.Targeted)
}

// diverges reports whether the root, and whether the variables, of a targeted apply differ from those that a destroy
// would take.
func diverges(ctx context.Context, roots rootstore.Store, targeted *Record) (root, values bool, err error) {
	for _, slot := range []rootstore.Slot{rootstore.Unfinished, rootstore.Applied} {
		whole, err := readRecord(ctx, roots, slot)
		switch {
		case err != nil:
			return false, false, err
		case whole == nil:
		case targeted == nil || !whole.sameRoot(targeted):
			return true, false, nil
		default:
			return false, !whole.sameValues(targeted), nil
		}
	}
	return false, false, nil
}

// sameRoot compares the configurations of two records, without the values of their variables.
func (r *Record) sameRoot(other *Record) bool {
	files := r.rootFiles()
	_, rendered := RenderedRoot(files)
	inImage := rendered || path.IsAbs(r.Root)
	if inImage && r.Image != other.Image {
		return false
	}
	return r.Root == other.Root && r.Module == other.Module && maps.EqualFunc(files, other.rootFiles(), bytes.Equal)
}

// sameValues compares the variables of two records.
func (r *Record) sameValues(other *Record) bool {
	differs := func(name string) bool { return !bytes.Equal(r.Files[name], other.Files[name]) }
	return slices.Equal(r.Vars, other.Vars) && !slices.ContainsFunc(slices.Concat(r.VarFiles, other.VarFiles), differs)
}

// rootFiles returns the files without those of the variables, in a form that can be compared.
func (r *Record) rootFiles() map[string][]byte {
	files := maps.Clone(r.Files)
	for _, name := range r.VarFiles {
		delete(files, name)
	}
	if archive, _, packed := runflag.CutArchive(r.Root); packed {
		return tarball.Comparable(files, archive)
	}
	return files
}
