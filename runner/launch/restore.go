package launch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// copied checks the backup or rescue set to restore. It returns an error only for the API server; a
// problem with the set itself is in the view.
func (p *pass) copied(ctx context.Context, sets []backup.Set) (CopyView, error) {
	want := p.seen.Desired.Restore
	i := slices.IndexFunc(sets, func(s backup.Set) bool { return s.Name == want.Set })
	if i < 0 {
		return CopyView{Reason: ReasonCopyNotFound, Err: fmt.Errorf(
			"there is no backup or rescue set %q of %s: captf state backups lists them", want.Set, p.id)}, nil
	}
	content, err := p.backups().Load(ctx, p.id, sets[i])
	switch {
	case errors.Is(err, backup.ErrIncomplete) || errors.As(err, new(state.Reason)):
		return CopyView{Reason: ReasonCopyUnusable, Err: err}, nil
	case err != nil:
		return CopyView{}, err
	}
	if p.seen.Template.Runtime == RuntimeTofu && content.Summary.CompressedSize > state.ChunkSize {
		return CopyView{Reason: ReasonChunkedState, Err: fmt.Errorf(
			"%s is too large for one Secret, and OpenTofu uses only one: use a Terraform image, or make the state smaller", want.Set)}, nil
	}
	if err := sets[i].CheckLineage(p.seen.State.atStake(), want.Lineage); err != nil {
		return CopyView{Reason: ReasonCopyLineage, Err: err}, nil
	}
	return CopyView{Chunks: sets[i].Secrets(), Resources: content.Summary.Resources, InputsHash: sets[i].InputsHash}, nil
}

// destroysLostState reports whether a controller desires a destroy whose state is gone. A foreground
// deletion collects the state, which the object owns, but not its backups.
func (o Observed) destroysLostState() bool {
	remade := errors.Is(o.State.Err, state.Replaced) && o.State.atStake() == nil // by a Job that started meanwhile
	return (remade || errors.Is(o.State.Err, state.Lost)) && o.Desired.ends() && !o.Ownerless && cleaning(o) == nil
}

// restoreFirst returns a restore if a destroy needs its state back, and otherwise what is desired.
// sets are the copies, newest first, and owner is the object's UID.
func (o Observed) restoreFirst(sets []backup.Set, owner types.UID) Desired {
	d := o.Desired
	if !o.destroysLostState() || len(sets) == 0 {
		return d
	}
	if !o.applied() && !slices.ContainsFunc(sets, func(s backup.Set) bool { return slices.Contains(s.Owners, string(owner)) }) {
		return d // an earlier object of this name may have left its resources on purpose
	}
	from := sets[0].Name
	if replaced, ok := errors.AsType[*backup.ReplacedError](o.State.Err); ok {
		from = replaced.Backup.Name
	}
	o.Desired = Desired{Op: naming.Restore, Tick: from, Once: d.Once, Applied: d.Applied, Restore: Restore{Set: from}}
	if o.done() {
		return d
	}
	return o.Desired
}

// atStake returns the state that a restore would overwrite. It is nil if that is only the empty one
// which a runtime wrote in place of the real state, as the init of an interrupted restore does.
func (s StateView) atStake() *state.Summary {
	if errors.Is(s.Err, state.Replaced) && !s.Encrypted && s.resources() == 0 {
		return nil
	}
	return s.Summary
}

// acceptRestored records that the state which a restore has brought back is wanted. Its backup
// may be an old one, and the newest that of the state which it has overwritten.
func (p *pass) acceptRestored(ctx context.Context, r *Run) error {
	if r.Op != naming.Restore || r.Outcome.Verdict != Succeeded {
		return nil
	}
	err := p.backups().Endorse(ctx, p.set)
	if errors.As(err, new(state.Reason)) {
		return nil // the next pass reports why
	}
	return err
}
