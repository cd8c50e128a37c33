//go:build privileged

package input

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestFullDisk(t *testing.T) {
	onDisk := func(use func(*testing.T, *harness.Fixture, harness.Disk)) func(*testing.T, *harness.Fixture) {
		return func(t *testing.T, f *harness.Fixture) { use(t, f, harness.SmallDisk(t, filepath.Join(f.Dir, "disk"))) }
	}
	const full = "no space left on device"
	testBad(t,
		onFullDisk("no room for the root", "workdir", "/disk/work/root/main.tf", full).
			with(onDisk(func(t *testing.T, f *harness.Fixture, _ harness.Disk) {
				f.Write(t, "main.tf", "# "+strings.Repeat("x", 512<<10))
			})),
		onFullDisk("no room at all", "workdir", "/disk/work", full, "--workdir").
			with(onDisk(func(t *testing.T, _ *harness.Fixture, d harness.Disk) { d.Fill(t) })),
	)
}

func onFullDisk(name string, says ...string) bad {
	b := badConfig(name, harness.MoreFlags("--workdir", "DIR/disk/work"), says...)
	b.reason = result.ReasonDisk
	return b
}

// The disk may fill up while the runtime works, so that init cannot store what it found or the plan
// cannot be read. The result must name the full disk, and no state may be written.
func TestFullDiskInStep(t *testing.T) {
	for step, command := range map[string]string{"init": "init", "show-json": "show"} {
		t.Run(step, func(t *testing.T) {
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.NewHTTP)
				harness.SmallDisk(t, filepath.Join(f.Dir, "disk"))
				f.Stub(t, `[ "$1" != `+command+` ] || dd if=/dev/zero of=../filler bs=4k 2>/dev/null
exec "$REAL" "$@"`)
				o := f.Must(t, result.ExitFailed, "apply", "--guard-deletes", "--lock-timeout", "0", "--workdir", filepath.Join(f.Dir, "disk"))
				if e := o.Result.Error; e == nil || e.Step != step || e.Reason != result.ReasonDisk || !strings.Contains(e.Tail, "no space left on device") {
					t.Errorf("error = %+v, want %s to have no space left\n%s", e, step, o)
				}
				if state := f.Backend.State(t); state != nil {
					t.Errorf("a state was written: %s", state)
				}
			})
		})
	}
}
