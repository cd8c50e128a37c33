// Package secret has a Secret for the code that both the runner and the launcher use. The runner must not link the
// type of k8s.io/api, which would add 3 MB to it.
package secret

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Secret has the fields of kube.Secret, so that each converts to the other.
type Secret struct {
	metav1.TypeMeta
	metav1.ObjectMeta
	Immutable *bool
	Data      map[string][]byte
	Type      string
}

// Each visits the Secrets that match a label selector, with their data. It holds only a few of them at a time.
type Each func(ctx context.Context, selector string, visit func(*Secret)) error
