//go:build integration

package image

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/tools"
)

func TestCompleteImage(t *testing.T) {
	for _, runtime := range tools.Runtimes(t) {
		t.Run(runtime.Name, func(t *testing.T) {
			var got []string
			for _, f := range looked(t, real(t, runtime)).Check(t.Context(), true) {
				got = append(got, string(f.Level)+" "+f.Subject)
			}
			want := []string{"ok runtime", "ok module", "ok providers", "ok user", "ok labels", "ok labels"}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}
		})
	}
}
