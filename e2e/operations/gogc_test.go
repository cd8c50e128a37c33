//go:build integration

package operations

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestGOGC checks that the container's own settings of the garbage collector hold. Init has a small
// heap, so a limit does not concern it.
func TestGOGC(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		env         []string
		init, apply string
	}{
		"limit": {[]string{"GOMEMLIMIT=1GiB"}, "400", ""},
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
