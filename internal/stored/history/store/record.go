package store

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/internal/kube/secret/core"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/record"
	"github.com/captf/captf-runner/runner/naming"
)

// Read returns the history of a state, which is empty if there is none. See [record.Store.Read].
func (s Store) Read(ctx context.Context, suffix string) (history.History, error) {
	return s.records().Read(ctx, suffix)
}

// Begin is like [Store.Change], but saves a request if the stack has no history yet. See [record.Store.Begin].
func (s Store) Begin(ctx context.Context, o naming.Object, change func(history.History) history.History) error {
	return s.records().Begin(ctx, o, change)
}

// Change replaces the stack's history by the result of the function change, and retries after a conflict. See
// [record.Store.Change].
func (s Store) Change(ctx context.Context, o naming.Object, change func(history.History) history.History) error {
	return s.records().Change(ctx, o, change)
}

func (s Store) records() record.Store { return record.Store{Secrets: converted{s.Secrets}} }

// converted adapts a client of client-go to [record.Secrets].
type converted struct{ client Secrets }

func (c converted) Get(ctx context.Context, name string) (*secret.Secret, error) {
	return core.From(c.client.Get(ctx, name, metav1.GetOptions{}))
}

func (c converted) Create(ctx context.Context, s *secret.Secret) error {
	_, err := c.client.Create(ctx, core.To(s), metav1.CreateOptions{})
	return err
}

func (c converted) Update(ctx context.Context, s *secret.Secret) error {
	_, err := c.client.Update(ctx, core.To(s), metav1.UpdateOptions{})
	return err
}
