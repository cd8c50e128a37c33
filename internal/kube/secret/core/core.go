// Package core converts between the Secret of k8s.io/api and that of package secret.
package core

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/kube/page"
	"github.com/captf/captf-runner/internal/kube/secret"
)

// From converts the Secret that a client-go call has returned, or passes on that call's error.
func From(s *corev1.Secret, err error) (*secret.Secret, error) {
	if err != nil {
		return nil, err
	}
	return &secret.Secret{ObjectMeta: s.ObjectMeta, Immutable: s.Immutable, Data: s.Data, Type: string(s.Type)}, nil
}

// To converts s to the type that client-go takes.
func To(s *secret.Secret) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: s.ObjectMeta, Immutable: s.Immutable, Data: s.Data, Type: corev1.SecretType(s.Type)}
}

// Each returns a [secret.Each] that lists Secrets through client, page by page.
func Each(client page.Lister) secret.Each {
	return func(ctx context.Context, selector string, visit func(*secret.Secret)) error {
		return page.Each(ctx, client.List, selector, page.Large, func(s *corev1.Secret) {
			visit(&secret.Secret{ObjectMeta: s.ObjectMeta, Data: s.Data})
		})
	}
}
