package copies

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Secrets reads and writes the Secrets of one namespace, without a cache. Its methods return the API server's errors.
type Secrets interface {
	Get(ctx context.Context, name string) (*secret.Secret, error)
	// List may leave out the data, which only [Set.Size] needs.
	List(ctx context.Context, selector string) ([]secret.Secret, error)
	Create(ctx context.Context, s *secret.Secret) error
	Annotate(ctx context.Context, name, key, value string) error
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Store keeps the copies of the states of one namespace.
type Store struct {
	Secrets Secrets
	Now     func() time.Time // the clock; nil means time.Now
}

func (s Store) now() time.Time {
	if s.Now == nil {
		return time.Now()
	}
	return s.Now()
}

// List returns the backups and rescue sets of a state, newest first.
func (s Store) List(ctx context.Context, object naming.Object) ([]Set, error) {
	return s.list(ctx, object, backupLabels(naming.Suffix(object)), rescueLabels)
}

// rescueLabels selects the rescue sets of all states in the namespace, because a runner does not label a rescue set
// with its state's suffix.
var rescueLabels = labels.Set{naming.LabelRescue: "true"}

// ListBySuffix is like [Store.List], but names the state by its secret_suffix, so it also works for a state that
// belongs to no stack.
func (s Store) ListBySuffix(ctx context.Context, suffix string) ([]Set, error) {
	return s.listAt(ctx, "the suffix "+suffix, suffix, backupLabels(suffix), rescueLabels)
}

func (s Store) list(ctx context.Context, object naming.Object, selectors ...labels.Set) ([]Set, error) {
	if err := object.Validate(); err != nil {
		return nil, fmt.Errorf("list backups: %w", err)
	}
	return s.listAt(ctx, object.String(), naming.Suffix(object), selectors...)
}

func (s Store) listAt(ctx context.Context, name, suffix string, selectors ...labels.Set) ([]Set, error) {
	var all []secret.Secret
	for _, selector := range selectors {
		found, err := s.Secrets.List(ctx, selector.String())
		if err != nil {
			return nil, fmt.Errorf("list backups of %s: list secrets: %w", name, err)
		}
		all = append(all, found...)
	}
	return sets(suffix, all), nil
}

func backupLabels(suffix string) labels.Set {
	return labels.Set{naming.LabelBackup: "true", naming.LabelCopySuffix: suffix}
}

// Remove deletes the Secrets of a set.
func (s Store) Remove(ctx context.Context, set Set) error {
	for _, name := range append(set.Secrets(), set.names(set.stray)...) {
		if err := s.Secrets.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !absent.Is(err) {
			return fmt.Errorf("remove %s %s: delete secret %s: %w", set.Origin, set.Name, name, err)
		}
	}
	return nil
}

// MarkEmpty records on a copy of an encrypted state that the state has no resources, which cannot be read from the copy
// itself.
func (s Store) MarkEmpty(ctx context.Context, set Set) error {
	return s.annotate(ctx, set, naming.AnnotationEmpty, "true")
}

// Renew sets a backup's time to now, which makes it the newest. It also clears the mark that captf state forget has
// left on it.
func (s Store) Renew(ctx context.Context, set Set) error {
	if set.Forgotten {
		if err := s.annotate(ctx, set, Forgotten, "false"); err != nil {
			return err
		}
	}
	return s.annotate(ctx, set, naming.AnnotationBackedUpAt, s.now().UTC().Format(time.RFC3339Nano))
}

func (s Store) annotate(ctx context.Context, set Set, key, value string) error {
	if err := s.Secrets.Annotate(ctx, set.Name, key, value); err != nil {
		return fmt.Errorf("mark %s %s with %s: annotate secret %s: %w", set.Origin, set.Name, key, set.Name, err)
	}
	return nil
}

// Abandoned is the age after which an incomplete backup may be pruned. A younger one may still be being written.
const Abandoned = 15 * time.Minute

// Prune removes old backups, and returns their names. The parameter keep is how many of the newest complete backups
// stay. The newest forgotten backup of each lineage stays in addition. An incomplete backup is removed once it is older
// than [Abandoned].
func (s Store) Prune(ctx context.Context, object naming.Object, keep int) (removed []string, err error) {
	all, err := s.list(ctx, object, backupLabels(naming.Suffix(object)))
	if err != nil {
		return nil, fmt.Errorf("prune: %w", err)
	}
	for _, set := range surplus(all, keep, s.now()) {
		if err := s.Remove(ctx, set); err != nil {
			return removed, fmt.Errorf("prune the backups of %s: %w", object, err)
		}
		removed = append(removed, set.Name)
	}
	return removed, nil
}

// surplus selects the backups that [Store.Prune] removes, from a list that is sorted with the newest first. The
// parameter keep is how many of the newest complete backups stay. The newest forgotten backup of each lineage stays in
// addition. An incomplete backup is selected once it is older than [Abandoned].
func surplus(all []Set, keep int, now time.Time) (gone []Set) {
	keptForgotten := map[string]bool{} // by lineage
	for _, set := range all {
		switch {
		case set.Origin != Backup:
		case !set.Complete():
			if now.Sub(set.Time) > Abandoned {
				gone = append(gone, set)
			}
		case set.Forgotten && !keptForgotten[set.Lineage]:
			keptForgotten[set.Lineage] = true
		case keep > 0:
			keep--
		default:
			gone = append(gone, set)
		}
	}
	return gone
}

// Content is a copy of a state that was read and checked.
type Content struct {
	// Source has the chunks of the copy, named like those of the state itself.
	Source state.Source
	// Summary describes the state. For an encrypted state it lacks outputs and resources.
	Summary *state.Summary
	// Encrypted is true if the state is encrypted.
	Encrypted bool
}
