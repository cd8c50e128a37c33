package kubernetes

import (
	"context"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/naming"
)

// Approvals returns the stores of the state's approvals. Their Secrets have no owner, because they outlive a destroy.
func (b *Backend) Approvals() backend.ApprovalStores {
	labels := map[string]string{approval.Label: b.suffix, naming.LabelMove: ""}
	return backend.ApprovalStores{
		Record:     ledgerStore{secretStore{b, approval.SecretName(b.suffix), approval.DataKey, labels}},
		Plan:       secretStore{b, approval.PlanSecretName(b.suffix), approval.DataKey, labels},
		UsedBefore: b.fromHistory(history.History.AppliedHashes),
		Started:    b.fromHistory(history.History.StartedHashes),
	}
}

// ledgerStore stores the record of approvals, and keeps the labels of its Secret up to date.
type ledgerStore struct{ secretStore }

// Load reads the record. It also adds [naming.LabelMove] to a Secret from an earlier release that lacks it. That cannot
// wait for the next write, because an apply without an approval may never write the record.
func (s ledgerStore) Load(ctx context.Context) ([]byte, string, error) {
	secret, err := s.state.Get(ctx, s.name)
	if secret == nil {
		return nil, "", classified(err)
	}
	if !metav1.HasLabel(secret.ObjectMeta, naming.LabelMove) {
		metav1.SetMetaDataLabel(&secret.ObjectMeta, naming.LabelMove, "")
		labelled, err := s.secrets.Update(ctx, secret, metav1.UpdateOptions{})
		if err == nil { // otherwise the next run tries again
			secret = labelled
		}
	}
	return secret.Data[s.key], secret.ResourceVersion, nil
}

func (s ledgerStore) Swap(ctx context.Context, version string, data []byte) (string, error) {
	if approval.HasCutOff(data) {
		s.marks = maps.Clone(s.marks)
		s.marks[approval.CutOffLabel] = s.suffix
	}
	return s.secretStore.Swap(ctx, version, data)
}

// fromHistory returns a function that reads the state's history of runs, and returns the plan hashes that the given
// function extracts from it.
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
