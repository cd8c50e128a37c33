//go:build integration

package launch

import (
	"testing"

	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// A stack is unchanged only while its state has the version that the launcher has noted.
func TestOnlyARefreshKeepsTheAppliedState(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], servers+`output "size" { value = var.size }`)
	version := func(isApplied bool) string {
		t.Helper()
		set, err := chunks.API{Secrets: s.client.CoreV1().Secrets(s.object.Namespace)}.GatherByName(s.Context(), s.object)
		s.check(err)
		if got := set.Found[0].Annotations[provenance.AnnotationAppliedState] == set.Version(); got != isApplied {
			t.Errorf("the state counts as the applied one: %t", got)
		}
		return set.Version()
	}
	s.launch(0, "apply --image stock -f DIR --approve "+s.launch(0, "plan --image stock -f DIR"))
	applied := version(true)
	s.launch(0, "plan -f DIR --var size=1")
	s.launch(0, "refresh --var size=1")
	if version(true) == applied {
		t.Error("the refresh has not written the state")
	}
	s.launch(0, "exec -- state rm terraform_data.db")
	s.launch(0, "drift")
	version(false)
}
