package kubernetes

import (
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/state"
)

func TestOutputsHaveTheirMarks(t *testing.T) {
	plain := []byte(`{"version": 4, "serial": 1, "lineage": "l", "outputs": {"a": {"value": 1, "type": "number", "sensitive": true}}}`)
	whole := tfstate.Compress(plain)
	withCopy := func(c cluster) {
		c.store(encrypted)
		secret, err := c.Encrypted(t.Context())
		must(t, err)
		outputs, err := ownoutputs.Encode(plain)
		must(t, err)
		must(t, c.KeepOutputsOf(t.Context(), secret, outputs))
	}
	for name, row := range map[string]struct {
		prepare   func(cluster)
		workspace string
		isRead    bool
	}{
		"two Secrets": {func(c cluster) { c.store(whole[:20], whole[20:]) }, "", true},
		"a workspace": {func(c cluster) {
			c.Put("secrets", fakeapi.Object{Name: "tfstate-w-" + c.suffix, Data: map[string][]byte{state.DataKey: whole}})
		}, "w", true},
		"no state":               {func(c cluster) { c.store(whole) }, "w", false},
		"encrypted":              {func(c cluster) { c.store(encrypted) }, "", false},
		"encrypted, with a copy": {withCopy, "default", true},
	} {
		c := newCluster(t)
		row.prepare(c)
		if outputs, err := c.Outputs(t.Context(), row.workspace); outputs["a"].Sensitive != row.isRead || (err == nil) != row.isRead {
			t.Errorf("%s: %v, %v", name, outputs, err)
		}
	}
}
