package search

import (
	"bytes"
	"os"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

func TestStatusThatTheProviderReads(t *testing.T) {
	const pending = `{"object": {"value": {"metadata": {"uid": "ours"}, "status": {"phase": "Pending"}}}}`
	const missing = `{"diagnostic": {"severity": "error", "summary": "Provider produced null object", "detail": "for captf_recovery_0"}}`
	for name, tt := range map[string]struct {
		cloud *cloud
		want  provider.Phase
	}{
		"pending":          {&cloud{read: map[string]string{anyKubernetesObject: pending}}, provider.Busy},
		"deleted":          {&cloud{events: missing}, provider.Failed},
		"forbidden":        {&cloud{events: refusal("it is forbidden: no")}, provider.Unread},
		"throttled":        {&cloud{events: refusal("throttled"), read: map[string]string{}}, provider.Unanswered},
		"only an old plan": {&cloud{}, provider.Unanswered},
	} {
		pod := &object.Change{Type: "kubernetes_pod", Before: object.Attributes{"metadata.0.uid": "ours", "metadata.0.name": "a", "metadata.0.namespace": "n"}}
		s := tt.cloud.search(t, pod.Type)
		if err := os.WriteFile(s.Dir.Plan(), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		statuses, err := s.Statuses(t.Context(), []*object.Change{pod})
		if err != nil || statuses[pod.Address].Phase != tt.want || !bytes.Contains(tt.cloud.blocks, []byte(`{"name":"a","namespace":"n"}`)) {
			t.Errorf("%s: %+v, %v from %s", name, statuses, err, tt.cloud.blocks)
		}
	}
}
