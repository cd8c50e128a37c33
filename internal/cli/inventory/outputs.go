package inventory

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/runner/state"
)

// CopiedOutputs returns the outputs that a Job has copied from a state that is encrypted, or in its root's own
// backend. stateData is that of its first Secret. It returns nil if there is no copy, or only one of an earlier state.
func (n Namespace) CopiedOutputs(ctx context.Context, suffix string, stateData map[string][]byte) (map[string]state.Output, error) {
	outputs, found := ownoutputs.Decode(stateData)
	if found {
		return outputs, nil
	}
	name := ownoutputs.SecretName(suffix)
	secret, err := n.Client.CoreV1().Secrets(n.Name).Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("get secret %s: %w", name, err)
	}
	outputs, _ = ownoutputs.DecodeForEncrypted(secret.Data, stateData)
	return outputs, nil
}
