package rootstore

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/parts"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/naming"
)

// Slot says which of an object's applies a [Copy] is of.
type Slot = rootslot.Slot

// The slots.
const (
	Applied    = rootslot.Applied
	Unfinished = rootslot.Unfinished
	Targeted   = rootslot.Targeted
)

// Copy is the root module of an apply, kept in Secrets that outlive the Job. These Secrets have no owner, because a
// foreground deletion of the object would delete them before the destroy that needs them.
type Copy struct {
	// Record is the caller's description of the root.
	Record string
	// Origin is the [ConfigName] of the Job that applied it.
	Origin string
	Files  map[string][]byte
}

// Name returns the name of the first Secret of a copy.
func (s Store) Name(slot Slot) string { return slot.Secret(naming.Suffix(s.Object)) }

// Read returns the copy, or nil if there is none.
func (s Store) Read(ctx context.Context, slot Slot) (*Copy, error) {
	kept, first, err := s.firstPart(ctx, slot)
	if kept == nil {
		return nil, err
	}
	kept.Files, err = s.joinParts(ctx, first)
	if err != nil {
		return nil, err
	}
	return kept, nil
}

// Peek is like [Store.Read] without the files, so it also works after a write was interrupted.
func (s Store) Peek(ctx context.Context, slot Slot) (*Copy, error) {
	kept, _, err := s.firstPart(ctx, slot)
	return kept, err
}

func (s Store) firstPart(ctx context.Context, slot Slot) (*Copy, *corev1.Secret, error) {
	first, err := s.Secrets.Get(ctx, s.Name(slot), metav1.GetOptions{})
	switch {
	case absent.Is(err):
		return nil, nil, nil
	case err != nil:
		return nil, nil, err
	}
	return new(Described(first.ObjectMeta)), first, nil
}

// Described returns the copy whose first Secret has this metadata, without its files.
func Described(first metav1.ObjectMeta) Copy {
	return Copy{Record: first.Annotations[annotationRecord], Origin: first.Annotations[annotationOrigin]}
}

// Write replaces the copy. If it fails it may leave parts of two roots, which
// [Store.Read] refuses until the write is repeated.
func (s Store) Write(ctx context.Context, slot Slot, c Copy) error {
	marks, err := naming.Labels(s.Object)
	if err != nil {
		return err
	}
	split, err := Split(c.Files)
	if err != nil {
		return err
	}
	first := metav1.ObjectMeta{
		Name: s.Name(slot), Labels: marks,
		Annotations: map[string]string{annotationRecord: c.Record, annotationOrigin: c.Origin},
	}
	for _, part := range split.secrets(first) {
		if _, err := s.put(ctx, part); err != nil {
			return err
		}
	}
	return parts.Drop(ctx, s.Secrets, s.Name(slot), len(split))
}

// Delete deletes the copies that exist in these slots.
func (s Store) Delete(ctx context.Context, slots ...Slot) error {
	for _, slot := range slots {
		if err := parts.Drop(ctx, s.Secrets, s.Name(slot), 0); err != nil {
			return fmt.Errorf("delete secret %s: %w", s.Name(slot), err)
		}
	}
	return nil
}
