package inventory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/page"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
)

// Stack is what a namespace has of one stack: its state, its history or its Jobs. Of its Entry, only Suffix, Object and
// Chunks are set.
type Stack struct {
	*Entry
	// History is the metadata of the Secret that records the stack's runs. It is nil if there is none.
	History *metav1.ObjectMeta
	// Jobs has the runs of the Jobs that exist, oldest first.
	Jobs []history.Run
}

// Stacks lists the stacks, sorted like [Namespace.List]. It reads no Secret's data, and holds only two pages
// of Jobs at a time.
func (n Namespace) Stacks(ctx context.Context) ([]*Stack, error) {
	return n.stacks(ctx, managed)
}

// stacks lists the stacks whose Secrets or Jobs match a label selector. It lists the Jobs after the Secrets, so that a
// Job which a history names is missing from the result only if it was really deleted.
func (n Namespace) stacks(ctx context.Context, selector string) ([]*Stack, error) {
	secrets, err := n.Secrets(ctx, selector+",!"+naming.LabelCopySuffix)
	if err != nil {
		return nil, err
	}
	entries, stacks := map[string]*Entry{}, map[*Entry]*Stack{}
	stackOf := func(suffix string, meta metav1.ObjectMeta) *Stack {
		e := entryOf(entries, meta.Namespace, suffix, meta.Labels)
		if !e.Exact() {
			e.Object = history.OwnerOf(meta)
		}
		stacks[e] = cmp.Or(stacks[e], &Stack{Entry: e})
		return stacks[e]
	}
	for _, secret := range secrets {
		suffix, isChunk := suffixOf(secret.Name)
		recorded := secret.Labels[history.Label]
		switch {
		case isChunk:
			s := stackOf(suffix, secret.ObjectMeta)
			s.Chunks = append(s.Chunks, secret)
		case secret.Name == history.SecretName(recorded):
			stackOf(recorded, secret.ObjectMeta).History = &secret.ObjectMeta
		}
	}
	err = page.Each(ctx, n.Client.BatchV1().Jobs(n.Name).List, selector+","+jobmark.Op, page.Small, func(job *batchv1.Job) {
		o := history.OwnerOf(job.ObjectMeta)
		_, ours := naming.ParseJob(o, job.Name)
		if ours {
			s := stackOf(naming.Suffix(o), job.ObjectMeta)
			s.Jobs = append(s.Jobs, store.RunOf(job))
		}
	})
	if err != nil {
		return nil, fmt.Errorf("list jobs: %w", err)
	}
	for _, s := range stacks {
		slices.SortStableFunc(s.Jobs, func(a, b history.Run) int { return a.Started.Compare(b.Started) })
	}
	return slices.SortedFunc(maps.Values(stacks), func(a, b *Stack) int { return a.compare(b.Entry) }), nil
}

// candidates lists the stacks that the target may mean, normally only those with its name. It lists all stacks in two
// cases: for a suffix that has no history from which to take the name, and if no stack of that name has the target's
// kind, so that the caller can tell a mistyped kind from a mistyped name.
func (n Namespace) candidates(ctx context.Context, t Target) ([]*Stack, error) {
	label, err := naming.LabelValue(t.Name + t.Suffix)
	if err != nil {
		return nil, nil // no stack has such a name
	}
	if t.Suffix != "" {
		histories, err := n.Secrets(ctx, history.Label+"="+label)
		if err != nil {
			return nil, err
		}
		if len(histories) != 1 {
			return n.Stacks(ctx)
		}
		label = histories[0].Labels[naming.LabelOwnerName]
	}
	stacks, err := n.stacks(ctx, managed+","+naming.LabelOwnerName+"="+label)
	ofKind := func(s *Stack) bool { return Spells(t.Resource, s.Object.Kind) }
	if err == nil && t.Resource != "" && !slices.ContainsFunc(stacks, ofKind) {
		return n.Stacks(ctx)
	}
	return stacks, err
}

// FindStack returns the stack that t names. Unlike [Namespace.Find], it also finds a stack of which only the history or
// a Job is left.
func (n Namespace) FindStack(ctx context.Context, t Target) (*Stack, error) {
	stacks, err := n.candidates(ctx, t)
	if err != nil {
		return nil, err
	}
	suffix := t.Suffix
	if suffix == "" {
		var entries []*Entry
		for _, s := range stacks {
			entries = append(entries, s.Entry)
		}
		o, err := n.byName(entries, t)
		if t.Kind != "" {
			o, err = n.Find(ctx, t)
		}
		if errors.As(err, new(NoMatch)) {
			err = cmp.Or(n.Exists(ctx), err)
		}
		if err != nil {
			return nil, err
		}
		suffix = naming.Suffix(o)
	}
	i := slices.IndexFunc(stacks, func(s *Stack) bool { return s.Suffix == suffix })
	if i < 0 {
		return nil, cmp.Or(n.Exists(ctx), error(NoMatch{fmt.Errorf("namespace %s has no state, run or Job of %s: %s status lists what exists", n.Name, t.Name+t.Suffix, n.Captf)}))
	}
	return stacks[i], nil
}

// Secrets returns the metadata of the Secrets that match a label selector.
func (n Namespace) Secrets(ctx context.Context, selector string) ([]metav1.PartialObjectMetadata, error) {
	var all []metav1.PartialObjectMetadata
	err := page.Each(ctx, n.listSecrets, selector, page.Small, func(secret *metav1.PartialObjectMetadata) {
		secret.ManagedFields = nil // large, and of no use here
		all = append(all, *secret)
	})
	if err != nil {
		return nil, fmt.Errorf("list secrets: %w", err)
	}
	return all, nil
}
