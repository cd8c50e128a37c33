package folder

import (
	"strings"
	"testing"
)

func TestWarnsWhereUploadDiffersFromGit(t *testing.T) {
	const (
		large     = `head -c 1200000 /dev/urandom > ../../large; `
		script    = "resource \"a\" \"b\" {\nprovisioner \"local-exec\" { command = \"make\" }\n}"
		commit    = `git -c user.name=a -c user.email=a@example.test commit -qm a; `
		submodule = `cd ../..; mkdir sub; git update-index --add --cacheinfo 160000,$(git rev-parse HEAD),sub; ` +
			`git config -f .gitmodules submodule.sub.path sub; git config -f .gitmodules submodule.sub.url /nowhere; `
	)
	for name, row := range map[string]struct{ config, script, want string }{
		"a script":                       {script, track, ""},
		"a large repository":             {"", large + track, ""},
		"a script in a large repository": {script, large + track, "more than 1 MiB"},
		"a pause":                        {strings.Replace(script, "make", "sleep 15", 1), large + track, ""},
		"a pause before a script":        {strings.Replace(script, "make", "sleep 15; make", 1), large + track, "--include"},
		"an external data source":        {`data "external" "a" {}`, large + track, "--include"},
		"no repository":                  {script, `touch .env`, ""},
		"ignored files":                  {"", `printf '.env\nkey\n' > .gitignore; ` + track + `touch .env key .terraform.lock.hcl`, `not track: [".env" "key"]`},
		"many untracked files":           {"", track + `mkdir a; touch key $(seq -f a/%g 20)`, `not track: ["key" "a/1"`},
		"a sparse checkout":              {"", track + commit + `git -C ../.. sparse-checkout set envs policies`, `not checked out: ["../../modules/m/main.tf"]`},
		"a submodule":                    {"", track + commit + submodule, `not checked out: ["../../sub"]`},
		"an initialised submodule":       {"", track + commit + submodule + `git submodule init`, `not checked out: ["../../sub"]`},
	} {
		t.Run(name, func(t *testing.T) {
			u, err := Options{Repository: true}.Pack(repository(t, row.config, row.script))
			got := strings.Join(u.Warnings, "\n")
			if err != nil || !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
				t.Errorf("warnings %q, error %v; want %q", got, err, row.want)
			}
		})
	}
}
