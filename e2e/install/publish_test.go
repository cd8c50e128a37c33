//go:build matrix

package install

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// TestPublishRefuses runs make publish in a repository whose release.sh only says that it was reached,
// and with a gh that knows one release.
func TestPublishRefuses(t *testing.T) {
	const repository = `mkdir bin repo; cd repo; mkdir scripts
		cp "$1/Makefile" .; cp "$1/scripts/publish.sh" scripts
		printf '#!/bin/sh\necho building $VERSION; exit 1' >scripts/release.sh
		printf '#!/bin/sh\necho v1.0.0' >../bin/gh
		chmod +x scripts/release.sh ../bin/gh
		export PATH=$PWD/../bin:$PATH REGISTRY=registry.invalid
		git init -qb main; git config user.name test; git config user.email test@example.test
		git add .; git commit -qm test
		`
	for _, c := range []struct{ name, before, want string }{
		{"a clean tag", "git tag -am test v1.0.1", "building v1.0.1"},
		{"one of two tags", "git tag v1.0.1; git tag v1.0.1-rc.1; export VERSION=v1.0.1-rc.1", "building v1.0.1-rc.1"},
		{"no registry", "git tag v1.0.1; REGISTRY=", "set REGISTRY"},
		{"no tag", "", "this commit has no tag"},
		{"a commit after the tag", "git tag v1.0.1; git commit -qm more --allow-empty", "this commit has no tag"},
		{"another commit's tag", "git tag v1.0.1; git commit -qm more --allow-empty; export VERSION=v1.0.1", "not a tag of this commit"},
		{"a branch", "git branch v1.0.1; export VERSION=v1.0.1", "not a tag of this commit"},
		{"no version", "git tag v1", "v1 is not a version"},
		{"a changed file", "git tag v1.0.1; echo >>Makefile", "M Makefile"},
		{"a new file", "git tag v1.0.1; touch new.go", "?? new.go"},
		{"a published tag", "git tag v1.0.0", "published already"},
		{"no answer from GitHub", `git tag v1.0.1; echo ' offline >&2; exit 1' >>../bin/gh`, "offline"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out := sh(t, t.TempDir(), repository+c.before+"\n! make -s publish 2>&1", tools.Root(t))
			has(t, out, c.want)
			if strings.Contains(out, "building") != strings.Contains(c.want, "building") {
				t.Errorf("it went on:\n%s", out)
			}
		})
	}
}
