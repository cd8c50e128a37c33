//go:build privileged

package input

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// A result file that cannot be written must be detected before anything runs or is created.
func TestBadResultFile(t *testing.T) {
	for name, path := range map[string]string{
		"in a missing folder": "DIR/nowhere/result.json",
		"a folder":            "DIR/config",
		"below a file":        "DIR/config/main.tf/result.json",
		"for the kernel only": "/proc/captf",
		"a pipe nobody reads": "DIR/pipe",
		"on a full disk":      "DIR/disk/result.json",
	} {
		t.Run(name, func(t *testing.T) {
			f := harness.NewHarmless(t)
			if err := syscall.Mkfifo(filepath.Join(f.Dir, "pipe"), 0o600); err != nil {
				t.Fatal(err)
			}
			harness.SmallDisk(t, filepath.Join(f.Dir, "disk")).Fill(t)
			flags := harness.MoreFlags("--result", path)(f)
			o := f.Run(t, "apply", flags...)
			want := result.ExitUsage
			if name == "on a full disk" {
				want = result.ExitFailed // the command line is correct
			}
			if o.Code != want || o.Result != nil {
				t.Errorf("exit %d, want %d\n%s", o.Code, want, o)
			}
			harness.CheckText(t, harness.LastLine(o.Stderr), []string{"result file " + flags[len(flags)-1], "--result"})
			if calls := f.Started(t); calls != "" {
				t.Errorf("the runtime was started:\n%s", calls)
			}
			if _, err := os.Stat(filepath.Join(f.Dir, "work")); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the workdir was made: %v", err)
			}
		})
	}
}
