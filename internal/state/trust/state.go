// Package trust decides whether a stack's state is sound enough for a Job to start from it. The launcher and a runner
// with --stack act on the verdict, and captf doctor uses it to predict what they will do.
//
// A state is unclaimed if it is only the empty state that a terraform_remote_state creates when it finds none.
package trust

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

var errUnclaimed = errors.New("it has only the empty state that a terraform_remote_state leaves if it finds none")

// State is the result of reading a stack's state from its Secrets.
type State struct {
	Summary   *state.Summary // nil if the state cannot be read
	Err       error          // why the state cannot be read or trusted, or nil
	Unfilled  bool           // there is only the empty Secret that an init has created and not yet filled
	Unclaimed bool           // there is only the empty state that a terraform_remote_state has left; it counts as no state
	Encrypted bool           // OpenTofu has encrypted the state; true even if Err reports a worse problem
}

// IsUnclaimed reports whether a state looks like the empty one that a terraform_remote_state creates: it is a single
// Secret, has none of the labels of the stack o, and is known to be empty. labels are that Secret's labels.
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

// Secrets is the Secrets of one state. chunks.Set implements it. It is an interface because the runner must not link
// package chunks.
type Secrets interface {
	Read(applied bool) (*state.Summary, error)
	Source(applied bool) state.Source
	Unclaimed() bool
	Unfilled() bool
}

// Copies checks a state against the backups in its namespace. copies.Store implements it.
type Copies interface {
	CheckMissing(ctx context.Context, o naming.Object) error
	CheckReplaced(ctx context.Context, o naming.Object, lineage string) error
}

// Read reads the Secrets of a state. If applied is true, the stack was applied before, so a missing state counts as
// lost. The parameter labels is the error from checking the Secrets' labels, or nil.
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

// Compare checks the state against its backups. The returned State has an Err if the backups show that a missing state
// is lost, or that an intact state has replaced one with resources. The returned error is only for a failed request to
// the API server.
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

// intact reports whether Terraform can read a state for which our own read has returned err. That includes an encrypted
// state, since OpenTofu has the key.
func intact(err error) bool { return err == nil || errors.Is(err, state.Encrypted) }
