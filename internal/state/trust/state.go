// Package trust answers whether a Job may build on a state. The launcher and a runner with --stack act on the answer,
// and captf doctor predicts them by it.
package trust

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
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

// IsUnclaimed reports whether a state is one Secret, with these labels, that has no label of an owner and provably nothing in it.
func IsUnclaimed(o naming.Object, labels map[string]string, source state.Source) bool {
	own, err := naming.Labels(o)
	if err != nil || len(source.Chunks) != 1 || source.Chunks[0].Name != naming.StateSecret(source.Suffix, 0) {
		return false
	}
	for key := range own {
		if _, there := labels[key]; there {
			return false
		}
	}
	sum, err := source.Read()
	return source.Chunks[0].Data == nil || err == nil && sum.Serial <= 1 && sum.Resources == 0 && len(sum.Outputs) == 0
}

// Secrets is a chunks.Set, which the runner must not link.
type Secrets interface {
	Read(applied bool) (*state.Summary, error)
	Source(applied bool) state.Source
	Unclaimed() bool
	Unfilled() bool
}

// Copies are the backups of a namespace.
type Copies interface {
	CheckMissing(ctx context.Context, o naming.Object) error
	CheckReplaced(ctx context.Context, o naming.Object, lineage string) error
}

// Read reads the Secrets of a state. applied says that there must be one, and labels is what is
// wrong with their labels, if anything.
func Read(set Secrets, applied bool, labels error) State {
	if set.Unclaimed() {
		_, err := state.Source{Applied: applied}.Read()
		return State{Err: &state.Error{Reason: state.ReasonOf(err), Secret: set.Source(applied).Chunks[0].Name, Err: errUnclaimed}, Unfilled: set.Unfilled(), Unclaimed: true}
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
func (s State) Compare(ctx context.Context, copies Copies, o naming.Object) (_ State, err error) {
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
