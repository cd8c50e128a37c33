package tools

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/hashicorp/go-version"

	"github.com/captf/captf-runner/internal/text/semver"
)

// Release is one released version of a runtime.
type Release struct {
	Runtime
	Version *version.Version
}

// String returns a name for a subtest, such as tofu-1.11.5.
func (r Release) String() string { return r.Name + "-" + r.Version.String() }

// Since reports whether r is a release of the runtime with this name, and its version is at least the one that the
// parameter first gives. A pre-release counts as its release.
func (r Release) Since(name, first string) bool {
	return r.Name == name && semver.Since(r.Version.String(), first)
}

// Releases returns every runtime that "make matrix" has installed.
func Releases(tb testing.TB) []Release {
	tb.Helper()
	entries, err := os.ReadDir(built(tb, "runtimes"))
	if err != nil {
		tb.Fatal(err)
	}
	var releases []Release
	for _, entry := range entries {
		name, number, _ := strings.Cut(entry.Name(), "-")
		v, err := version.NewVersion(number)
		if err != nil {
			tb.Fatalf(".tools/runtimes/%s is not NAME-VERSION: %v", entry.Name(), err)
		}
		path := Quick(tb, built(tb, "runtimes", entry.Name(), name))
		releases = append(releases, Release{Runtime{Name: name, Path: path}, v})
	}
	return releases
}

// Default returns the pinned release of the runtime with this name, which is the one that [Runtimes] returns.
func Default(tb testing.TB, name string) Release {
	tb.Helper()
	path := Bin(tb, name)
	cmd := exec.Command(path, "version", "-json")
	cmd.Env = []string{"CHECKPOINT_DISABLE=1"}
	out, err := cmd.Output()
	var answer struct {
		Version *version.Version `json:"terraform_version"`
	}
	if err := errors.Join(err, json.Unmarshal(out, &answer)); err != nil {
		tb.Fatalf("%s version: %v", name, err)
	}
	return Release{Runtime{Name: name, Path: Quick(tb, path)}, answer.Version}
}
