//go:build matrix

package checkout

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/runner/result"
)

func TestSSH(t *testing.T) {
	repos, host, user, other := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t), gittest.NewKey(t)
	old := repos.Submodule("a", "../b", repos.Commit("b", map[string]string{"f": "x"}))
	tip := repos.Commit("a", nil)
	server := repos.SSH(host, user)
	from := func(path string, key gittest.Key, known string) *Checkout {
		return prepared(t, "ssh://git@"+server+path, gitsource.EnvSSHKey+"="+strings.TrimSpace(key.Private), gitsource.EnvKnownHosts+"="+known)
	}
	known := host.KnownAs(server)
	gets(t, from("/a", user, known), tip, "sub/f", "x")
	gets(t, from("/a?ref="+old, user, known), old, "sub/f", "x")
	fails(t, from("/typo", user, known), result.ReasonUsage, "no such repository")
	fails(t, from("/a", other, known), result.ReasonCredentials, gitsource.EnvSSHKey)
	fails(t, from("/a", user, other.KnownAs(server)), result.ReasonCredentials, "host key is not one of")
	fails(t, from("/a", user, host.KnownAs("127.0.0.2")), result.ReasonCredentials, "host key is not one of")
	without := from("/a", user, known)
	without.Environ = append(without.Environ, "PATH="+t.TempDir())
	fails(t, without, result.ReasonConfig, "needs ssh in the image")
}
