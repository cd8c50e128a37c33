//go:build integration

package compat

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestLocal applies the plan that the release made last in a .captf folder. Its hash holds only if the
// run finds both the state and the key.
func TestLocal(t *testing.T) {
	const state = " --data .captf/state envs/prod"
	for _, runtime := range tools.Runtimes(t) {
		t.Run(runtime.Name, func(t *testing.T) {
			s := unpack(t, "local.tar.gz")
			s.wantAnswers()
			history := func() []json.RawMessage {
				return decode[[]json.RawMessage](t, []byte(s.run(0, "statesrv history -o json"+state)))
			}
			before := history()
			last, err := result.Decode(read(t, s.path(".captf/results/envs%2Fprod.json")))
			check(t, err)

			s.env = append(s.env, "CAPTF_BIN="+runtime.Path)
			apply := "captf-runner run --local --module envs/prod --op apply"
			if tools.Default(t, runtime.Name).Since("terraform", "1.16") {
				// Its terraform_data has a further attribute, so the plan is another one, as after an upgrade of a provider.
				s.run(result.ExitPerson, apply+" --expect-plan "+last.Plan.Hash)
			} else {
				apply += " --expect-plan " + last.Plan.Hash
			}
			s.run(0, apply)

			after := history()
			if added := len(after) - len(before); added < 1 || !reflect.DeepEqual(after[added:], before) {
				t.Errorf("history = %s, want a continuation of %s", after, before)
			}
			if got := s.run(0, "statesrv pull"+state); !strings.Contains(got, `"three"`) {
				t.Errorf("the state lacks the planned value:\n%s", got)
			}
		})
	}
}
