// Package integrity checks the Secrets of the kubernetes backend before a runtime opens them, and replaces damaged ones
// for a restore. A chunk is one of the Secrets over which the backend splits a state. A stray is a Secret that has the
// state's labels, but not the name of a chunk.
//
// Terraform writes a state chunk by chunk, in place, and trusts what it finds. It ignores a wrong checksum. It takes a
// Secret without data, or a stray, to mean that there is no state, and any command then writes an empty one, unless the
// lock is held.
//
// [Store.Scan] reads the Secrets, [Scan.Verdict] judges them, and [Store.Replace] overwrites them. The check takes no
// lock, so it misses a writer that comes between the check and the runtime's command.
package integrity

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// The verdicts on a state that no runtime may open.
var (
	// ErrDamaged means that a runtime would erase the state, misread it, or fail on it.
	ErrDamaged = errors.New("the state is damaged")
	// ErrMislabelled means that a runtime would not find a chunk by its labels.
	ErrMislabelled = errors.New("the runtime could miss the state and start with an empty one")
)

// Scan describes the Secrets of a state.
type Scan struct {
	// Version changes with every write to one of the Secrets.
	Version string
	// Used is the number of chunks that the state takes up, or that were read until it broke off.
	Used int
	// First is the data of the first chunk. That of the others is not kept.
	First []byte

	location
	chunks  []chunk  // in order, possibly with gaps
	strays  []string // Secrets that the backend lists, but that are not named like chunks
	readErr error    // the error of [state.Verify]
}

// location is where the backend looks for a state.
type location struct {
	namespace, suffix string
	selector          map[string]string
}

func (l location) name(part int) string { return naming.StateSecret(l.suffix, part) }

type chunk struct {
	part   int
	labels map[string]string
	filled bool // the Secret has the key that holds the state
	full   bool // it has state.ChunkSize bytes
	header bool // its data starts like a gzip file
}

// Verdict returns nil if a runtime may open the state. Otherwise the error matches [ErrMislabelled]
// or [ErrDamaged], and names the Secret. It also names the way out, unless the state is [Scan.Unreadable]. A write that is under way looks like
// damage, too.
func (s *Scan) Verdict() error {
	for _, c := range s.chunks {
		if key, ok := naming.Unselected(s.selector, c.labels); ok {
			return fmt.Errorf("state Secret %s/%s has label %s=%q, but the backend selects it by %q: %w; use the labels that the state was created with",
				s.namespace, s.name(c.part), key, c.labels[key], s.selector[key], ErrMislabelled)
		}
	}
	switch {
	case len(s.strays) > 0:
		return s.damaged(s.strays[0], "has the labels of the state, but is not one of its chunks: "+
			shell.Join(slices.Concat([]string{"kubectl", "label", "secret", "-n", s.namespace}, s.strays, []string{naming.LabelStateSuffix + "-"})...))
	case s.unwritten():
		return nil
	case s.readErr != nil:
		return s.unreadable()
	}
	return s.checkSurplus()
}

// Unreadable reports whether the damage that [Scan.Verdict] names is in the state's own bytes.
func (s *Scan) Unreadable() bool { return len(s.strays) == 0 && s.readErr != nil }

// unwritten reports whether there is no state yet. That includes a first Secret without data, which a killed first init
// may leave, and which the next init fills.
func (s *Scan) unwritten() bool {
	return len(s.chunks) == 0 || len(s.chunks) == 1 && s.chunks[0].part == 0 && !s.chunks[0].filled
}

// unreadable names the Secret at which reading failed.
func (s *Scan) unreadable() error {
	last, next := s.name(s.Used-1), s.name(s.Used)
	cutOff := s.Used == 0 || errors.Is(s.readErr, io.ErrUnexpectedEOF)
	switch {
	case cutOff && s.Used < len(s.chunks) && s.chunks[s.Used].part == s.Used:
		return s.damaged(next, "has no data")
	case cutOff && (s.Used < len(s.chunks) || s.chunks[s.Used-1].full):
		return s.damaged(next, "is missing")
	case s.Used > 1:
		return s.damaged(s.name(0), fmt.Sprintf("and its chunks up to %s do not form one state (%v)", last, s.readErr))
	case cutOff:
		return s.damaged(last, "is cut short")
	}
	return s.damaged(last, fmt.Sprintf("cannot be read (%v)", s.readErr))
}

// checkSurplus checks the chunks after the end of an intact state, which a write of a smaller state has not deleted
// yet. They do no harm, unless one has no data, follows a gap, or starts a second state.
func (s *Scan) checkSurplus() error {
	var names []string
	surplus := s.chunks[s.Used:]
	for _, c := range surplus {
		names = append(names, s.name(c.part))
	}
	remove := ": the state is complete without it: " + shell.Join(append([]string{"kubectl", "delete", "secret", "-n", s.namespace}, names...)...)
	for i, c := range surplus {
		switch {
		case !c.filled:
			return s.damaged(names[i], "has no data"+remove)
		case c.part != s.Used+i:
			return s.damaged(names[i], "follows a gap"+remove)
		case i == 0 && c.header:
			return s.damaged(names[i], "holds a second state"+remove)
		}
	}
	return nil
}

func (s *Scan) damaged(secret, what string) error {
	return fmt.Errorf("%w: Secret %s/%s %s", ErrDamaged, s.namespace, secret, what)
}
