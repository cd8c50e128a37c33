package kubernetes

import (
	"context"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/backend"
)

// Approvals returns the stores of the state's approvals. Their Secrets have no owner, because they outlive a destroy.
func (b *Backend) Approvals() backend.ApprovalStores {
	labels := map[string]string{approval.Label: b.suffix}
	return backend.ApprovalStores{
		Record:     ledgerStore{secretStore{b, approval.SecretName(b.suffix), approval.DataKey, labels}},
		Plan:       secretStore{b, approval.PlanSecretName(b.suffix), approval.DataKey, labels},
		UsedBefore: b.fromHistory(history.History.AppliedHashes),
		Started:    b.fromHistory(history.History.StartedHashes),
	}
}

// ledgerStore keeps [approval.CutOffLabel] up to date.
type ledgerStore struct{ secretStore }

func (s ledgerStore) Swap(ctx context.Context, version string, data []byte) (string, error) {
	if approval.HasCutOff(data) {
		s.marks = map[string]string{approval.Label: s.suffix, approval.CutOffLabel: s.suffix}
	}
	return s.secretStore.Swap(ctx, version, data)
}

// fromHistory returns a function that reads these hashes from the history.
func (b *Backend) fromHistory(hashes func(history.History) []string) func(context.Context) ([]string, error) {
	return func(ctx context.Context) ([]string, error) {
		secret, err := b.state.Get(ctx, history.SecretName(b.suffix))
		if secret == nil {
			return nil, classified(err)
		}
		h, _ := history.Decode(secret.Data) // a damaged history stops no run
		return hashes(h), nil
	}
}
