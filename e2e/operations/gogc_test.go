//go:build integration

package operations

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/tools"
)

// TestGOGC checks which of the runtime's processes get a higher GOGC: only init, because the
// providers inherit the environment of the other steps, and none if the container sets GOGC.
func TestGOGC(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		env         []string
		init, apply string
	}{
		"unset": {nil, "400", ""},
		"set":   {[]string{"GOGC=75"}, "75", "75"},
	} {
		t.Run(name, func(t *testing.T) {
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewLocal)
			f.Env = append(f.Env, row.env...)
			calls := f.Record(t)
			if o := f.Run(t, "apply"); o.Code != 0 {
				t.Fatal(o)
			}
			made := calls.Calls(t)
			for step, want := range map[string]string{"init": row.init, "apply": row.apply} {
				if got := harness.Find(t, made, step).Env["GOGC"]; got != want {
					t.Errorf("%s has GOGC=%s, want %s", step, got, want)
				}
			}
		})
	}
}
