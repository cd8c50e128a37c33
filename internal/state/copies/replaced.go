package copies

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// ReplacedError says that the state has another lineage than the newest backup with resources, so the real state may
// have been erased. It is wrapped in an error with the reason [state.Replaced].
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

// CheckReplaced returns a [*ReplacedError] if the backups show that the current state, which has this lineage, has
// replaced a state that still had resources. A replacement is allowed if a later backup shows that the old resources
// were destroyed, or if [Store.Accept] has accepted it. Backups of a forgotten state do not count.
func (s Store) CheckReplaced(ctx context.Context, object naming.Object, lineage string) error {
	suffix := naming.Suffix(object)
	secrets, err := s.Secrets.List(ctx, backupLabels(suffix).String())
	if err != nil {
		return fmt.Errorf("list backups of %s: list secrets: %w", object, err)
	}
	backups := withoutForgotten(sets(suffix, secrets))
	if !slices.ContainsFunc(backups, func(b Set) bool { return b.Lineage != lineage }) {
		return nil
	}
	destroyed := map[string]bool{}
	for _, b := range backups {
		switch content, err := s.Load(ctx, suffix, b); {
		// An incomplete or damaged backup proves nothing, so it is skipped.
		case errors.Is(err, ErrIncomplete) || errors.As(err, new(state.Reason)):
		case err != nil:
			return err
		case b.isEmpty(content):
			destroyed[b.Lineage] = true
		case b.Lineage == lineage || b.supersededBy == lineage || destroyed[b.Lineage]:
			return nil
		default:
			return &state.Error{Reason: state.Replaced, Err: &ReplacedError{Namespace: object.Namespace, Lineage: lineage, Backup: b}}
		}
	}
	return nil
}

// isEmpty reports whether the set with this content is known to have no resources.
func (s Set) isEmpty(content *Content) bool {
	return s.Empty || !content.Encrypted && content.Summary.Resources == 0
}

// Accept marks the newest backup with resources as superseded by this lineage, so that [Store.CheckReplaced] no longer
// reports a replacement. It does nothing if CheckReplaced reports no replacement.
func (s Store) Accept(ctx context.Context, object naming.Object, lineage string) error {
	err := s.CheckReplaced(ctx, object, lineage)
	if replaced, ok := errors.AsType[*ReplacedError](err); ok {
		return s.annotate(ctx, replaced.Backup, naming.AnnotationSupersededBy, lineage)
	}
	return err
}

// Endorse records that a state has replaced another on purpose, as after a restore. It backs the new state up, calls
// [Store.Accept] for its lineage, and makes that backup the newest.
func (s Store) Endorse(ctx context.Context, from State) error {
	set, _, err := s.Take(ctx, from)
	if err != nil {
		return err
	}
	if err := s.Accept(ctx, from.Object, set.Lineage); err != nil {
		return err
	}
	return s.Renew(ctx, set)
}
