package backup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
	"github.com/captf/captf-runner/runner/state/internal/page"
)

// ReplacedError is the cause of an error with the reason [state.Replaced].
type ReplacedError struct {
	Namespace string
	// Lineage is the lineage of the current state.
	Lineage string
	// Backup is the newest backup with resources.
	Backup Set
}

// Error implements error.
func (e *ReplacedError) Error() string {
	keep := shell.Join("kubectl", "annotate", "secret", "--overwrite", "-n", e.Namespace, e.Backup.Name, naming.AnnotationSupersededBy+"="+e.Lineage)
	return fmt.Sprintf("the state has lineage %s, but %s, the newest backup with resources, has %s, so the state may have been erased: "+
		"restore that backup, or keep the state with: %s", e.Lineage, e.Backup.Name, e.Backup.Lineage, keep)
}

// CheckReplaced decides whether the object's state, which has this lineage, took the place of one
// with resources: a runtime that misses its state starts a new lineage. If the newest backup with
// resources has another lineage, the error has the reason [state.Replaced] and a [*ReplacedError],
// unless a later backup shows that they were destroyed, or [Store.Accept] was called. Any other
// error is that of the API server.
func (s Store) CheckReplaced(ctx context.Context, object naming.Object, lineage string) error {
	suffix := naming.Suffix(object)
	secrets, err := page.Secrets(ctx, s.Secrets, backupLabels(suffix).String(), math.MaxInt)
	if err != nil {
		return fmt.Errorf("list backups of %s: list secrets: %w", object, err)
	}
	backups := withoutForgotten(sets(suffix, secrets))
	if !slices.ContainsFunc(backups, func(b Set) bool { return b.Lineage != lineage }) {
		return nil
	}
	destroyed := map[string]bool{}
	for _, b := range backups {
		switch content, err := s.Load(ctx, object, b); {
		case errors.Is(err, ErrIncomplete) || errors.As(err, new(state.Reason)): // it proves nothing
		case err != nil:
			return err
		case b.Empty || !content.Encrypted && content.Summary.Resources == 0:
			destroyed[b.Lineage] = true
		case b.Lineage == lineage || b.supersededBy == lineage || destroyed[b.Lineage]:
			return nil
		default:
			return &state.Error{Reason: state.Replaced, Err: &ReplacedError{Namespace: object.Namespace, Lineage: lineage, Backup: b}}
		}
	}
	return nil
}

// Accept records that the object's state has this lineage on purpose, as after a restore, so that
// [Store.CheckReplaced] no longer objects to it.
func (s Store) Accept(ctx context.Context, object naming.Object, lineage string) error {
	err := s.CheckReplaced(ctx, object, lineage)
	if replaced, ok := errors.AsType[*ReplacedError](err); ok {
		return s.annotate(ctx, replaced.Backup, naming.AnnotationSupersededBy, lineage)
	}
	return err
}

// Endorse records that a state has replaced another on purpose: it is backed up, accepted, and its
// backup becomes the newest. The errors are those of [Store.Take].
func (s Store) Endorse(ctx context.Context, from *chunks.Set) error {
	set, _, err := s.Take(ctx, from)
	if err != nil {
		return err
	}
	if err := s.Accept(ctx, from.Object, set.Lineage); err != nil {
		return err
	}
	return s.Renew(ctx, set)
}
