package inventory

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/runner/state"
)

// CopiedOutputs returns the outputs of a state that captf cannot read, because it is encrypted or in the root module's
// own backend. The runner copies the outputs of such a state into a Secret. stateData is the data of the stack's first
// state Secret. CopiedOutputs returns nil if there is no copy, or if the copy is of an earlier state.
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
