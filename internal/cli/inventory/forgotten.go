package inventory

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/forgotten"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// ForgottenWarning returns "" unless the stack's state was forgotten, and the name has not been put to use since.
func (n Namespace) ForgottenWarning(ctx context.Context, o naming.Object) (string, error) {
	suffix := naming.Suffix(o)
	copies, err := n.listSecrets(ctx, metav1.ListOptions{LabelSelector: naming.LabelCopySuffix + "=" + suffix})
	if err != nil {
		return "", fmt.Errorf("list the backups of %s: %w", Name(o), err)
	}
	at, when := lastForgotten(copies.Items)
	if when == "" {
		return "", nil
	}
	secrets := n.Client.CoreV1().Secrets(n.Name)
	now, err := chunks.API{Secrets: secrets}.GatherByName(ctx, o)
	if err != nil || !isEmpty(now) {
		return "", err
	}
	past, _ := store.Store{Secrets: secrets}.Read(ctx, suffix) // without it, the warning stands
	hasAppliedSince := func(r history.Run) bool {
		return r.Op == naming.Apply && r.Outcome == string(launch.Succeeded) && r.Finished.After(at)
	}
	if slices.ContainsFunc(past.Runs, hasAppliedSince) {
		return "", nil
	}
	return fmt.Sprintf("the state of %s was forgotten %s, and its resources were left as they are: without that state, an apply creates everything again", Name(o), when), nil
}

// isEmpty reports whether a stack has no state, or the empty one that a plan leaves.
func isEmpty(set *chunks.Set) bool {
	sum, err := set.Read(false)
	return len(set.Found) == 0 || set.Unfilled() || (err == nil && sum.Resources == 0)
}

// lastForgotten returns the time of the last forget, also in words. Those are empty if no copy has the mark.
func lastForgotten(copies []metav1.PartialObjectMetadata) (last time.Time, words string) {
	for _, c := range copies {
		if c.Annotations[forgotten.Annotation] != "true" {
			continue
		}
		preposition := "at "
		at, err := time.Parse(time.RFC3339, c.Annotations[forgotten.At])
		if err != nil { // an earlier release has set the mark
			preposition = "after "
			at = c.CreationTimestamp.Time
		}
		if !at.Before(last) {
			last = at
			words = preposition + table.Stamp(at)
		}
	}
	return last, words
}
