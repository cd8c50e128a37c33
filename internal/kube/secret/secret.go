// Package secret defines a small Secret type for the code that both the runner and the launcher use. The runner must
// not link the Secret of k8s.io/api, which would add 3 MB to its binary.
package secret

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Secret is a Kubernetes Secret. It has the same fields as the runner's kube.Secret, so that a Go conversion turns
// either type into the other.
type Secret struct {
	metav1.TypeMeta
	metav1.ObjectMeta
	Immutable *bool
	Data      map[string][]byte
	Type      string
}

// Each visits the Secrets that match a label selector, with their data. It holds only a few of them at a time.
type Each func(ctx context.Context, selector string, visit func(*Secret)) error
