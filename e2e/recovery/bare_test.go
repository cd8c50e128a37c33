//go:build matrix

package recovery

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// bare is a person's checkout of a fixture's root, with the runtime alone.
type bare struct {
	*harness.Fixture
	dir string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// checkOut returns one that has a file more, and is initialised with these flags.
func checkOut(t *testing.T, f *harness.Fixture, file, text string, flags ...string) bare {
	b := bare{f, t.TempDir()}
	must(t, os.CopyFS(b.dir, os.DirFS(f.Config)))
	harness.Overwrite(t, filepath.Join(b.dir, file), text)
	harness.Overwrite(t, filepath.Join(b.dir, "cli.tfrc"),
		fmt.Sprintf("provider_installation {\n  filesystem_mirror { path = %q }\n}\n", f.Mirror))
	b.run(t, "init", flags...)
	return b
}

func (b bare) run(t *testing.T, command string, flags ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), b.Runtime.Path, append([]string{command, "-no-color"}, flags...)...)
	cmd.Dir = b.dir
	cmd.Env = slices.Concat(b.Env, []string{"CHECKPOINT_DISABLE=1", "HOME=" + b.dir, "TF_CLI_CONFIG_FILE=cli.tfrc"})
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("the bare %s: %v\n%s", command, err, out)
	}
	return string(out)
}

// finishByHand releases the lock of a killed run, applies with the bare runtime, and returns its output.
func (s *site) finishByHand(t *testing.T, flags ...string) string {
	s.kube.Release(t, s.kube.Holder(t))
	b := checkOut(t, s.Fixture, "backend.tf.json", `{"terraform": {"backend": {"kubernetes": {}}}}`, s.kube.Flags()...)
	return b.run(t, "apply", append(flags, "-auto-approve")...)
}
