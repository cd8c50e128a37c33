//go:build integration

package input

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestTokenInTheSourceOfAModuleIsHidden(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		repos := gittest.New(t)
		repos.Commit("lib", map[string]string{"main.tf": ""})
		server, trust := gittest.HTTPS(t, repos.Handler())
		f := harness.New(t, runtime, harness.NewOpaque)
		f.Env = append(f.Env, trust)
		f.Write(t, "m.tf", `module "m" { source = "git::`+strings.Replace(server, "://", "://ci:planted-token@", 1)+`/lib?ref=typo" }`)
		o := f.Run(t, "apply")
		if strings.Contains(o.String(), "planted-token") || !strings.Contains(o.Raw, "/lib?ref=typo") {
			t.Errorf("want the source without its token\n%s", o)
		}
	})
}
