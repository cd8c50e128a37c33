package state

import (
	"io"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/text/jsonscan"
	"github.com/captf/captf-runner/runner/naming"
)

// Verify checks that chunks hold an intact state. It calls next for each chunk that it needs, in
// order; next returns false if there is none. The error has the reason [Corrupt].
//
// Unlike [Source.Read], it keeps only one chunk in memory, and accepts what the runtimes read: a
// state of any size, of an older version, or encrypted.
func Verify(next func() (data []byte, ok bool)) error {
	src := &joined{next: next}
	cutOff := func() error { return corrupt("gunzip: %w", io.ErrUnexpectedEOF) }
	d := document{s: jsonscan.New(&member{src: src, cutOff: cutOff}), skipOutputs: true}
	if err := d.read(); err != nil {
		return err
	}
	if !d.Encrypted() && (d.Version == 0 || d.Version > envelope.Version) {
		return corrupt("it is not a state of version %d or older", envelope.Version)
	}
	return nil
}

// Surplus returns the names of the chunks that follow the end of an intact state: deleting them
// loses nothing. It returns nil if the state is not intact.
func (s Source) Surplus() []string {
	unread := map[string][]byte{}
	for _, c := range s.Chunks {
		if _, ok := naming.StatePart(s.Suffix, c.Name); ok {
			unread[c.Name] = c.Data
		}
	}
	part := 0
	err := Verify(func() ([]byte, bool) {
		name := naming.StateSecret(s.Suffix, part)
		data := unread[name]
		delete(unread, name)
		part++
		return data, data != nil
	})
	if err != nil {
		return nil
	}
	return slices.Sorted(maps.Keys(unread))
}
