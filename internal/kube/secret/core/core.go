// Package core converts between the Secret of k8s.io/api and that of package secret.
package core

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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

// perPage is how many Secrets, of up to 1 MiB each, are in memory at once.
const perPage = 32

// Each returns a [secret.Each] that lists Secrets through client, page by page.
func Each(client page.Lister) secret.Each {
	return func(ctx context.Context, selector string, visit func(*secret.Secret)) error {
		opts := metav1.ListOptions{LabelSelector: selector, Limit: perPage}
		for {
			list, err := client.List(ctx, opts)
			if err != nil {
				return err
			}
			for _, item := range list.Items {
				visit(&secret.Secret{ObjectMeta: item.ObjectMeta, Data: item.Data})
			}
			if list.Continue == "" {
				return nil
			}
			opts.Continue = list.Continue
		}
	}
}
