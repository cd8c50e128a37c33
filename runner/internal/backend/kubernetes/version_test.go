package kubernetes

import (
	"testing"

	"github.com/captf/captf-runner/internal/state/chunked"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

func TestVersionCoversEveryPart(t *testing.T) {
	c := newCluster(t)
	first := state.Chunk{Name: naming.StateSecret(c.suffix, 0), Data: []byte("first")}
	part := state.Chunk{Name: naming.StateSecret(c.suffix, 1), Data: []byte("part")}
	applied := chunked.Version([]state.Chunk{part, first})
	c.Put("secrets", fakeapi.Object{
		Name: first.Name, Data: map[string][]byte{state.DataKey: first.Data}, Annotations: map[string]string{provenance.AnnotationAppliedState: applied},
	})
	for data, want := range map[string]bool{"part": true, "edited": false} {
		c.Put("secrets", fakeapi.Object{Name: part.Name, Data: map[string][]byte{state.DataKey: []byte(data)}})
		if version, is := c.Version(t.Context()), c.IsAsApplied(t.Context()); (version == applied) != want || is != want {
			t.Errorf("with the part %q: version %s, as applied: %t", data, version, is)
		}
	}
}
