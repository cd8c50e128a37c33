//go:build matrix

package install

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/linktest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// sh runs a script in dir and returns its standard output. Go builds there share the cache of all others.
func sh(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath", "GIT_CONFIG_GLOBAL=/dev/null", "VERSION=", "COMMIT=")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func has(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in\n%.2000s", part, text)
		}
	}
}

// freshClone commits the sources as they are now to a new repository.
func freshClone(t *testing.T) (dir, commit string) {
	dir = t.TempDir()
	sh(t, tools.Root(t), `git ls-files -coz --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -xC "$1"`, dir)
	return dir, sh(t, dir, `git init -qb main; git add .; git -c user.name=test -c user.email=test@example.test commit -qm test; git rev-parse HEAD`)
}

// wantWorking applies and destroys a module with the commands in bin, outside the checkout.
func wantWorking(t *testing.T, bin string) {
	t.Helper()
	dir := t.TempDir()
	sh(t, dir, `mkdir m; echo 'resource "terraform_data" "a" { input = "hello" }' >m/main.tf`)
	run := func(op string) string {
		return sh(t, dir, `"$1/captf-runner" run --local --module m --bin "$2" --op "$3" >&2
			"$1/statesrv" pull --data .captf/state m`, bin, tools.Bin(t, "tofu"), op)
	}
	has(t, run("apply"), "hello")
	if state := run("destroy"); strings.Contains(state, "hello") {
		t.Errorf("after the destroy: %s", state)
	}
}

func wantCommit(t *testing.T, bin, commit string) {
	t.Helper()
	for _, command := range []string{"captf-runner", "captf", "statesrv"} {
		has(t, sh(t, bin, "./"+command+" version"), "(commit "+commit)
	}
}

func TestArchive(t *testing.T) {
	clone, commit := freshClone(t)
	sh(t, clone, "touch examples/tutorial/terraform.tfstate")
	sh(t, clone, `make release TARGETS="$1"`, runtime.GOOS+"_"+runtime.GOARCH)
	release, bin := clone+"/dist/release", t.TempDir()
	sh(t, release, `sha256sum -c checksums.txt; tar -xf captf-runner_*.tar.gz -C "$1"`, bin)
	has(t, sh(t, release, "cat krew/captf.yaml"), strings.Fields(sh(t, release, "sha256sum kubectl-captf_*"))...)
	if err := os.RemoveAll(clone); err != nil {
		t.Fatal(err)
	}
	linked := sh(t, bin, `go version -m captf-runner captf statesrv | awk '$1 == "dep" { print $2 "@" $3 }'`)
	has(t, sh(t, bin, "cat THIRD_PARTY_NOTICES"), strings.Fields(linked)...)
	wantCommit(t, bin, commit)
	wantWorking(t, bin)
	sh(t, bin, "test ! -e examples/tutorial/terraform.tfstate")
	t.Run("links", func(t *testing.T) { linktest.Check(t, bin) })
	t.Run("tutorial", func(t *testing.T) { followTutorial(t, bin) })
}

// TestGoInstall takes this module from git, and the others from this machine's module cache.
func TestGoInstall(t *testing.T) {
	clone, commit := freshClone(t)
	sh(t, clone, "go mod download")
	dir := t.TempDir()
	sh(t, dir, `module=github.com/captf/captf-runner
		export GOPROXY="file://$(go env GOMODCACHE)/cache/download" GONOPROXY=$module GOSUMDB=off GOMODCACHE="$PWD/mod" GOBIN="$PWD/bin"
		export GIT_ALLOW_PROTOCOL=file GIT_CONFIG_GLOBAL="$PWD/gitconfig"
		git config --global "url.file://$1.insteadOf" https://$module
		go install -modcacherw $module/cmd/...@latest`, clone)
	wantCommit(t, dir+"/bin", commit[:12])
	wantWorking(t, dir+"/bin")
}
