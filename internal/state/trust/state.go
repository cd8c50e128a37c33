// Package trust answers whether a Job may build on a state. The launcher acts on the answer, and
// captf doctor predicts the launcher by it.
package trust

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

var errUnclaimed = errors.New("it has only the empty state that a terraform_remote_state leaves if it finds none")

// State is what was read of a state.
type State struct {
	Summary   *state.Summary // nil if it cannot be read
	Err       error          // why it cannot be read or trusted
	Unfilled  bool           // there is only a Secret that an init was going to fill
	Unclaimed bool           // there is only the empty state that a reader has left, which counts as none
	Encrypted bool           // OpenTofu has encrypted it, even if Err names something worse
}

// Read reads the Secrets of a state. applied is that of [chunks.Set.Read], and labels is what is
// wrong with their labels, if anything.
func Read(set *chunks.Set, applied bool, labels error) State {
	if set.Unclaimed() {
		_, err := (&chunks.Set{Object: set.Object}).Read(applied)
		return State{Err: &state.Error{Reason: state.ReasonOf(err), Secret: set.Found[0].Name, Err: errUnclaimed}, Unfilled: set.Unfilled(), Unclaimed: true}
	}
	sum, err := set.Read(applied)
	s := State{Summary: sum, Err: err, Unfilled: set.Unfilled(), Encrypted: errors.Is(err, state.Encrypted)}
	if intact(err) && labels != nil {
		s.Err = labels
	}
	return s
}

// Compare adds what the copies show: that a missing state is lost, or that an intact one has taken
// the place of another. Its error is that of the API server.
func (s State) Compare(ctx context.Context, copies backup.Store, o naming.Object) (_ State, err error) {
	switch {
	case intact(s.Err):
		err = copies.CheckReplaced(ctx, o, s.Summary.Lineage)
	case s.missing():
		err = copies.CheckMissing(ctx, o)
	}
	if errors.Is(err, state.Replaced) || errors.Is(err, state.Lost) {
		s.Err, s.Unfilled = err, false
		return s, nil
	}
	return s, err
}

func (s State) missing() bool { return s.Unfilled || errors.Is(s.Err, state.NotFound) }

// intact reports whether a runtime can read the state. It has the key of an encrypted one.
func intact(err error) bool { return err == nil || errors.Is(err, state.Encrypted) }
