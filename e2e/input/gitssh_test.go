//go:build matrix

package input

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestRootFromGitByKey(t *testing.T) {
	f := harness.New(t, tools.AnyRuntime(t), harness.NewStatesrv)
	repos, host, user := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t)
	address := repos.SSH(host, user)
	server := "ssh://git@" + address
	f.Env = append(f.Env, gitsource.EnvSSHKey+"="+user.Private, gitsource.EnvKnownHosts+"="+host.KnownAs(address))
	monorepo(repos, server, "one")
	o := f.Must(t, 0, "apply", fromGit(t, server+"/infra//envs/prod")...)
	hasVersion(t, f, "one")
	keptSecret(t, f, o, strings.Split(user.Private, "\n")[3])
}
