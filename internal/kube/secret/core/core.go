// Package core converts between the Secret of k8s.io/api and that of package secret.
package core

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/kube/secret"
)

// From takes the results of a request.
func From(s *corev1.Secret, err error) (*secret.Secret, error) {
	if err != nil {
		return nil, err
	}
	return &secret.Secret{ObjectMeta: s.ObjectMeta, Immutable: s.Immutable, Data: s.Data, Type: string(s.Type)}, nil
}

// To returns the Secret for a request.
func To(s *secret.Secret) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: s.ObjectMeta, Immutable: s.Immutable, Data: s.Data, Type: corev1.SecretType(s.Type)}
}
