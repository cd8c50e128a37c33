// Package secret defines a small Secret type for the code that both the runner and the launcher use. The runner must
// not link the Secret of k8s.io/api, which would add 3 MB to its binary.
package secret

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Secret is a core/v1 Secret. It has every field that a server sends, so that an update loses none.
type Secret struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata"`
	Immutable         *bool             `json:"immutable,omitempty"`
	Data              map[string][]byte `json:"data,omitempty"`
	Type              string            `json:"type,omitempty"`
}

// Each visits the Secrets that match a label selector, with their data. It holds only a few of them at a time.
type Each func(ctx context.Context, selector string, visit func(*Secret)) error
