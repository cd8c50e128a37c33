package backup

import (
	"context"
	"fmt"
	"math"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/forgotten"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/internal/page"
)

// Secrets reads and writes the Secrets of one namespace, live. The SecretInterface of client-go
// implements it.
type Secrets interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)
	List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error)
	Create(ctx context.Context, secret *corev1.Secret, opts metav1.CreateOptions) (*corev1.Secret, error)
	Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*corev1.Secret, error)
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

// List returns the backups and rescue sets of the object's state, newest first. It includes
// incomplete ones, see [Set.Complete]. The error is that of [naming.Object.Validate] or of the API
// server.
func (s Store) List(ctx context.Context, object naming.Object) ([]Set, error) {
	rescueLabels := labels.Set{naming.LabelRescue: "true"} // a runner does not label its rescue sets with the suffix
	return s.list(ctx, object, backupLabels(naming.Suffix(object)), rescueLabels)
}

func (s Store) list(ctx context.Context, object naming.Object, selectors ...labels.Set) ([]Set, error) {
	if err := object.Validate(); err != nil {
		return nil, fmt.Errorf("list backups: %w", err)
	}
	var all []corev1.Secret
	for _, selector := range selectors {
		found, err := page.Secrets(ctx, s.Secrets, selector.String(), math.MaxInt)
		if err != nil {
			return nil, fmt.Errorf("list backups of %s: list secrets: %w", object, err)
		}
		all = append(all, found...)
	}
	return sets(naming.Suffix(object), all), nil
}

func backupLabels(suffix string) labels.Set {
	return labels.Set{naming.LabelBackup: "true", naming.LabelCopySuffix: suffix}
}

// Remove deletes the Secrets of a set. Secrets that no longer exist are not an error.
func (s Store) Remove(ctx context.Context, set Set) error {
	for _, name := range append(set.Secrets(), set.names(set.stray)...) {
		if err := s.Secrets.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !absent.Is(err) {
			return fmt.Errorf("remove %s %s: delete secret %s: %w", set.Origin, set.Name, name, err)
		}
	}
	return nil
}

// MarkEmpty records on a set that its state has no resources. It is meant for an encrypted state,
// which cannot be read.
func (s Store) MarkEmpty(ctx context.Context, set Set) error {
	return s.annotate(ctx, set, naming.AnnotationEmpty, "true")
}

// Renew dates a backup to now. Call it when the state has returned to that backup's content: the newest
// one is taken for what a lost state had. A forgotten backup counts again.
func (s Store) Renew(ctx context.Context, set Set) error {
	if set.Forgotten {
		if err := s.annotate(ctx, set, forgotten.Annotation, "false"); err != nil {
			return err
		}
	}
	return s.annotate(ctx, set, naming.AnnotationBackedUpAt, s.now().UTC().Format(time.RFC3339Nano))
}

func (s Store) annotate(ctx context.Context, set Set, key, value string) error {
	mark := fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, key, value)
	if _, err := s.Secrets.Patch(ctx, set.Name, types.MergePatchType, []byte(mark), metav1.PatchOptions{}); err != nil {
		return fmt.Errorf("mark %s %s with %s: patch secret %s: %w", set.Origin, set.Name, key, set.Name, err)
	}
	return nil
}

// Abandoned is the age from which an incomplete set is no longer considered to be still being
// written.
const Abandoned = 15 * time.Minute

// Prune removes all complete backups of the object's state except the newest keep, and incomplete
// ones older than [Abandoned]. It never removes a rescue set, or the last backup of a forgotten state.
// It returns the names of the removed sets, also if it fails halfway.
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

// surplus returns the sets to remove. The argument is sorted, newest first.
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
