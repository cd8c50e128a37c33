//go:build privileged

package local

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// onSmallDisk returns a fixture whose local runs start in a folder on a small disk. HOME is on another disk.
func onSmallDisk(t *testing.T, runtime tools.Runtime) (*harness.Fixture, harness.Disk) {
	t.Helper()
	f := harness.New(t, runtime, harness.NewLocal)
	d, home := harness.SmallDisk(t, filepath.Join(f.Dir, "disk")), filepath.Join(f.Dir, "home")
	// A local run stores about 100 bytes for each entry of its module's parent folders. One of them is the machine's
	// temporary folder, whose entries must not decide whether the run fits on the disk.
	if err := errors.Join(os.Mkdir(home, 0o700), syscall.Mount("", d.Dir, "", syscall.MS_REMOUNT, "size=16m")); err != nil {
		t.Fatal(err)
	}
	f.Env = append(f.Env, "HOME="+home)
	f.Dir = d.Dir
	f.Config = filepath.Join(d.Dir, "config")
	f.Write(t, "main.tf", harness.RootModule)
	f.Variables(t, nil)
	return f, d
}

// TestFullDiskUnderLocalState fills the disk while resources are created, so that neither the state
// server nor the runtime can save the state. It must be kept elsewhere, and saved by the next run
// once there is room.
func TestFullDiskUnderLocalState(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, d := onSmallDisk(t, runtime)
		f.Env = append(f.Env, harness.NoCheckpoints)
		// A run removes files of its own and of the run before it, so chance decides which step is the
		// first without room. The stub therefore fills the disk before the command in this file.
		filler := filepath.Join(d.Dir, "filler")
		fullAt := filepath.Join(t.TempDir(), "command")
		harness.Overwrite(t, fullAt, "state")
		f.Stub(t, `[ "$1" != "$(cat '`+fullAt+`')" ] || dd if=/dev/zero of='`+filler+`' bs=4k oflag=append conv=notrunc 2>/dev/null
exec "$REAL" "$@"`)
		reached, open := f.Hold(t, "before-create-first")
		l := f.Start(t, "apply", defaultResult)
		reached(l)
		awaitJournal(t, f, l) // replacing its file would free room
		d.Fill(t)
		open()
		o := resultOf(t, f, l.Finish(t))
		if e := o.Result.Error; o.Code != result.ExitPerson || e == nil || e.Reason != result.ReasonDisk || !strings.Contains(e.Tail, "make room on the disk of "+d.Dir) {
			t.Errorf("exit %d, error = %+v; want a full disk and what to do\n%s", o.Code, e, o)
		}
		if s := o.Result.State; s == nil || s.Saved != result.SavedRescueDir {
			t.Fatalf("state = %+v, want it in a folder\n%s", s, o)
		}
		where := o.Result.State.Where
		if !strings.Contains(harness.LastLine(o.Stderr), where) || !strings.Contains(harness.LastLine(o.Stderr), "make room on the disk of "+d.Dir) {
			t.Errorf("the last line does not say where the state is, and what to do: %s\n%s", harness.LastLine(o.Stderr), o)
		}
		if kept, err := os.ReadFile(where); err != nil || !slices.Equal(harness.ParseState(t, kept).Addresses(), harness.Both) {
			t.Errorf("%s holds no state with both files (%v)\n%s", where, err, o)
		}

		for _, c := range []struct{ command, step, advice string }{
			{advice: "make room"}, // the disk is still full at the start
			{"init", "init", "make room, or name another directory"},
			{"state", "state-push", "make room on the disk of " + d.Dir},
		} {
			if c.command != "" {
				harness.Overwrite(t, fullAt, c.command)
				harness.Overwrite(t, filler, "")
			}
			o = resultOf(t, f, f.Run(t, "apply", defaultResult))
			if e := o.Result.Error; o.Code != result.ExitPerson || e == nil || e.Reason != result.ReasonDisk || c.step != "" && e.Step != c.step {
				t.Errorf("full before %q: exit %d, error = %+v; want a full disk\n%s", c.command, o.Code, e, o)
			}
			last := harness.LastLine(o.Stderr)
			if !strings.Contains(last, c.advice) || strings.Count(last, where) != 1 {
				t.Errorf("full before %q: the last line must say %q, and name %s once\n%s", c.command, c.advice, where, o)
			}
		}

		// The state is named even if the run ends before its first step.
		harness.Overwrite(t, fullAt, "")
		harness.Remove(t, filler)
		o = f.Run(t, "apply", defaultResult, "--var-file", filepath.Join(f.Dir, "missing.tfvars"))
		harness.CheckText(t, harness.LastLine(o.Stderr), []string{"missing.tfvars", where})

		o = resultOf(t, f, f.Run(t, "apply", defaultResult))
		if got := o.Steps(); o.Code != 0 || got != "init state-push state-pull apply" || strings.Contains(o.Stdout, "Creating") {
			t.Errorf("exit %d, steps %q; want the kept state to be pushed, and nothing made twice\n%s", o.Code, got, o)
		}
		if harness.Exists(where) {
			t.Errorf("%s is still there", where)
		}
		f.WantState(t, harness.Both...)
	})
}

// TestFullDiskAtLocalLock fills the disk when the apply begins, so that not even the lock can be stored.
func TestFullDiskAtLocalLock(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, d := onSmallDisk(t, runtime)
		f.Stub(t, `[ "$1" != apply ] || dd if=/dev/zero of=../filler bs=4k 2>/dev/null
exec "$REAL" "$@"`)
		o := resultOf(t, f, f.Run(t, "apply", defaultResult, "--lock-timeout", "0"))
		if e := o.Result.Error; o.Code != result.ExitFailed || e == nil || e.Reason != result.ReasonDisk {
			t.Errorf("exit %d, error = %+v; want a full disk\n%s", o.Code, e, o)
		}
		harness.CheckText(t, harness.LastLine(o.Stderr), []string{"make room on the disk of " + d.Dir})
	})
}

// TestFullDiskAtLocalStart has no room for anything. This must not be reported as an error in the
// command line.
func TestFullDiskAtLocalStart(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Backend = harness.NewLocal(t, f)
	d := harness.SmallDisk(t, filepath.Join(f.Dir, ".captf"))
	for _, folders := range []string{"", "results"} {
		if err := os.MkdirAll(filepath.Join(d.Dir, folders), 0o700); err != nil {
			t.Fatal(err)
		}
		d.Fill(t)
		o := f.Run(t, "apply", defaultResult)
		if o.Code != result.ExitFailed {
			t.Errorf("exit %d, want %d\n%s", o.Code, result.ExitFailed, o)
		}
		harness.CheckText(t, harness.LastLine(o.Stderr), []string{"no space left on device", "make room on"})
		if err := os.Remove(filepath.Join(d.Dir, "filler")); err != nil {
			t.Fatal(err)
		}
	}
	if calls := f.Started(t); calls != "" {
		t.Errorf("the runtime was started: %s", calls)
	}
}

// TestLocalFolderOfAnotherUser has root start a run in another user's folder. It must be refused,
// because that user could not read what the run would leave there.
func TestLocalFolderOfAnotherUser(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Backend = harness.NewLocal(t, f)
	folder := filepath.Join(f.Dir, ".captf")
	if err := errors.Join(os.Mkdir(folder, 0o700), os.Chown(folder, 1234, 1234)); err != nil {
		t.Fatalf("give a folder away (the tests run as root): %v", err)
	}
	o := f.Run(t, "apply")
	if entries, err := os.ReadDir(folder); o.Code != result.ExitUsage || err != nil || len(entries) > 0 {
		t.Errorf("exit %d, want %d; root left %v (%v)\n%s", o.Code, result.ExitUsage, entries, err, o)
	}
	harness.CheckText(t, harness.LastLine(o.Stderr), []string{".captf belongs to the user with ID 1234", "sudo -u '#1234'"})
}

// TestReadOnlyLocalState has a read-only folder for states: this must be detected before anything runs.
func TestReadOnlyLocalState(t *testing.T) {
	f := harness.NewHarmless(t)
	f.Backend = harness.NewLocal(t, f)
	states := harness.SmallDisk(t, filepath.Join(f.Dir, ".captf"))
	if err := os.Mkdir(filepath.Join(states.Dir, "state"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("", states.Dir, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
	o := f.Must(t, result.ExitFailed, "apply")
	harness.CheckText(t, harness.LastLine(o.Stderr), []string{"local state", filepath.Join(states.Dir, "state"), "read-only", "make the folder", "writable"})
	if calls := f.Started(t); calls != "" || o.Result.Error.Reason != result.ReasonConfig {
		t.Errorf("the runtime was started, or it is not for the folder\n%s", o)
	}
	o = f.Run(t, "apply", defaultResult)
	harness.CheckText(t, harness.LastLine(o.Stderr), []string{".captf/results", "read-only", "make it writable"})
	if o.Code != result.ExitUsage {
		t.Errorf("exit %d, want %d", o.Code, result.ExitUsage)
	}
}

func TestProvisionerThatFillsTheDiskAndSucceeds(t *testing.T) {
	t.Parallel()
	f, d := onSmallDisk(t, tools.EitherRuntime(t)[0])
	filler, runs := filepath.Join(d.Dir, "filler"), filepath.Join(t.TempDir(), "runs")
	goOn := filepath.Join(t.TempDir(), "go")
	f.Env = append(f.Env, harness.NoCheckpoints)
	// The long address keeps the state and the journal from fitting into the page that the lock's release frees.
	f.Write(t, "fill.tf", `resource "terraform_data" "long" { for_each = toset([format("%012000d", 0)]) }
resource "terraform_data" "fill" {
  depends_on = [probe_file.second, terraform_data.long]
  provisioner "local-exec" { command = "echo once >>`+runs+`; until [ -e `+goOn+` ]; do sleep 0.1; done; dd if=/dev/zero of=`+filler+` bs=4k; true" }
}`)
	workdir := "--workdir=" + t.TempDir() // on the small disk, its clean-up would make room for the journal
	l := f.Start(t, "apply", defaultResult, workdir)
	l.Await(t, "the journal rests in the provisioner", func() bool {
		j, _ := (&journal.Handle{Store: journal.File(filepath.Join(f.Dir, ".captf", "config.journal"))}).Read(t.Context())
		return harness.Exists(runs) && harness.RestsAt(j, "terraform_data.fill")
	})
	harness.Overwrite(t, goOn, "")
	if o := resultOf(t, f, l.Finish(t)); o.Code == 0 || o.Result.Error.Reason != result.ReasonDisk {
		t.Fatalf("want a full disk\n%s", o)
	}
	harness.Remove(t, filler)
	if o := resultOf(t, f, f.Run(t, "apply", defaultResult, workdir)); o.Code != 0 || strings.Contains(o.Stderr, "WARN") && strings.Contains(o.Stderr, "terraform_data.fill") {
		t.Errorf("want that the next apply has no doubt about the provisioner\n%s", o)
	}
	harness.WantFile(t, runs, "once\n")
}
