package inventory

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestNearest(t *testing.T) {
	all := []string{"tm/worker-10", "tm/worker-1", "tc/prod", "tm/other", "tmp/worker-1", "tm/worker-2"}
	for name, want := range map[string][]string{
		"tm/worker-11": {"tm/worker-10", "tm/worker-1", "tmp/worker-1"},
		"tc/prd":       {"tc/prod"},
		"tc/zzzzzzzzz": {},
	} {
		if diff := cmp.Diff(want, nearest(name, all)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
