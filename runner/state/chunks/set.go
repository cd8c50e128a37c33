package chunks

import (
	"cmp"
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/state/chunked"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Set is the set of Secrets that belong to one state, as read from the API server.
type Set struct {
	Object naming.Object
	// Found has the Secrets that match the labels of the state, in no particular order.
	Found []corev1.Secret
	// Hidden has the Secrets that are named like chunks of the state but lack its labels, so that
	// no runtime sees them.
	Hidden []corev1.Secret
}

// Source returns the state for reading. Pass true if the object has been applied before, so that there must be a state.
func (s *Set) Source(applied bool) state.Source {
	source := state.Source{Suffix: naming.Suffix(s.Object), Applied: applied}
	for _, secret := range s.Found {
		chunk := state.Chunk{Name: secret.Name, Annotations: secret.Annotations}
		if data, ok := secret.Data[state.DataKey]; ok {
			chunk.Data = data
			if data == nil {
				chunk.Data = []byte{} // non-nil, because the key exists
			}
		}
		source.Chunks = append(source.Chunks, chunk)
	}
	return source
}

// Read returns a summary of the state. Pass true if the object has been applied before, so that there must be a state.
// The error is that of [state.Source.Read], or has the reason [state.Mislabelled] if a chunk is hidden: the remaining
// chunks would not be the whole state. A state that can be read may still fail [Set.CheckLabels].
func (s *Set) Read(applied bool) (*state.Summary, error) {
	if len(s.Hidden) > 0 {
		return nil, s.CheckLabels()
	}
	return s.Source(applied).Read()
}

// Version returns a hex SHA-256 of the Secrets' names and data, or an empty string if there are
// none. It changes with the state, even with an encrypted one, and needs no key.
func (s *Set) Version() string {
	var all []state.Chunk
	for _, secret := range s.all() {
		all = append(all, state.Chunk{Name: secret.Name, Data: secret.Data[state.DataKey]})
	}
	return chunked.Version(all)
}

// Unfilled reports whether the only Secret is a base without data. The very first init leaves such
// a Secret if it is killed between creating and filling it. The next init fills it, so nothing is
// lost if the object was never applied.
func (s *Set) Unfilled() bool {
	if len(s.Hidden) > 0 || len(s.Found) != 1 || s.Found[0].Name != naming.StateSecret(naming.Suffix(s.Object), 0) {
		return false
	}
	_, filled := s.Found[0].Data[state.DataKey]
	return !filled
}

// all returns the Secrets that are named like chunks: the parts in order, then the base.
func (s *Set) all() (all []*corev1.Secret) {
	for _, secrets := range [][]corev1.Secret{s.Hidden, s.Found} {
		for i := range secrets {
			if _, ok := naming.StatePart(naming.Suffix(s.Object), secrets[i].Name); ok {
				all = append(all, &secrets[i])
			}
		}
	}
	rank := func(secret *corev1.Secret) int {
		_, part := naming.CutPart(secret.Name)
		return cmp.Or(part, math.MaxInt) // the base is part 0
	}
	slices.SortStableFunc(all, func(a, b *corev1.Secret) int { return cmp.Compare(rank(a), rank(b)) })
	return all
}
