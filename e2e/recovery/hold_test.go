//go:build matrix

package recovery

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// writesJournal matches the writes of the journal. A create names its Secret only in its body, and the state's Secret
// comes from the runtime.
func writesJournal(r *http.Request) bool {
	return r.Method != http.MethodGet && harness.About("secrets")(r) && strings.HasPrefix(r.UserAgent(), "captf-runner") && !strings.Contains(r.URL.Path, "/tfstate-")
}

func withLedger(t *testing.T, runtime tools.Runtime) (files, *harness.Kubernetes, *harness.Faults) {
	f, k, faults := harness.FaultyCluster(t, runtime)
	f.Env = append(f.Env, "PROBE_LEDGER="+filepath.Join(f.Dir, "ledger"))
	return files{Fixture: f}, k, faults
}

const holds = "no further change begins until the run can record it"

func TestKillWhileTheJournalFailsCreatesNothingTwice(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, k, faults := withLedger(t, runtime)
		_, open := f.Hold(t, "after-create-first")
		l := f.Start(t, "apply", "--checkpoint")
		l.Await(t, "the journal is quiet", func() bool { return harness.RestsAt(k.Journal(t), "probe_file.first") })
		faults.Harms(harness.When(writesJournal, harness.Fails))
		open()
		l.Says(t, holds)
		l.Await(t, "the first file is saved", func() bool { return strings.Contains(string(k.State(t)), "probe_file") })
		time.Sleep(time.Second) // the second would be made by now
		l.KillPod(t)
		faults.Harms(nil)
		f.Must(t, 0, "apply", "--force-unlock", k.Holder(t))
		f.wantLedger(t, "create first", "create second")
	})
}

func TestFirstWriteThatStaysRefusedChangesNothing(t *testing.T) {
	t.Parallel()
	f, k, faults := withLedger(t, tools.Default(t, "terraform").Runtime)
	faults.Harms(harness.When(writesJournal, harness.Forbidden))
	f.Must(t, 0, "plan")
	o := f.Must(t, result.ExitFailed, "apply")
	harness.CheckText(t, o.Result.Error.Tail, []string{"nothing was changed", "--on-unknown=continue", "forbidden"})
	if f.wantLedger(t, ""); o.Result.Error.Reason != result.ReasonRBAC || k.Holder(t) != "" {
		t.Errorf("want the reason rbac, and no lock\n%s", o)
	}
	f.Must(t, 0, "apply", "--on-unknown=continue")
	f.wantLedger(t, "create first", "create second")
}

func TestStopDuringTheFirstHoldChangesNothing(t *testing.T) {
	t.Parallel()
	for name, fate := range map[string]harness.Fate{"the write fails": harness.Fails, "the write hangs": harness.Hangs} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, k, faults := withLedger(t, tools.Default(t, "tofu").Runtime)
			faults.Harms(harness.When(writesJournal, fate))
			l := f.Start(t, "apply")
			if fate == harness.Fails {
				l.Says(t, holds)
			} else {
				l.Await(t, "a write hangs", func() bool { return faults.Stalls() > 0 })
			}
			l.Signal(t, syscall.SIGTERM)
			if o := l.Finish(t); o.Code != result.ExitRetry || k.Holder(t) != "" {
				t.Errorf("want exit 3, and no lock\n%s", o)
			}
			f.wantLedger(t, "")
		})
	}
}

// The journal is put back to its first write that marks a provisioner ahead, as if no later one had arrived. The third
// provisioner starts after that write, and the end of the fourth saves its object as complete.
func TestKilledProvisionerThatWasMarkedAheadRunsAgain(t *testing.T) {
	t.Parallel()
	f, k, faults := harness.FaultyCluster(t, tools.Default(t, "terraform").Runtime)
	f.Write(t, "main.tf", `
variable "files" {}
resource "terraform_data" "step" {
  count = 4
  provisioner "local-exec" { command = "cd ${var.files}; index=${count.index}; . ./script" }
}`)
	harness.Overwrite(t, f.Files+"/script", `mkdir first || mkdir second || { mkdir third && echo $index >slow && sleep 300; } || until [ -s slow ]; do sleep 0.1; done`)
	isAhead := func(e journal.Entry) bool { return e.Provisioning && e.Status == journal.Planned }
	var first atomic.Pointer[journal.Journal]
	faults.Harms(func(r *http.Request) harness.Fate {
		if writesJournal(r) && first.Load() == nil {
			if j := k.Journal(t); len(j.Runs) > 0 && slices.ContainsFunc(j.Runs[0].Entries, isAhead) {
				first.Store(&j)
			}
		}
		return harness.Passes
	})
	l := f.Start(t, "apply", "--checkpoint", "--parallelism=2")
	l.Await(t, "all four are saved", func() bool { return first.Load() != nil && strings.Count(string(k.State(t)), "index_key") == 4 })
	l.KillPod(t)
	stored := k.Read(t, naming.JournalSecret(k.Suffix))
	stored.Data[journal.DataKey], stored.ResourceVersion = journal.Encode(*first.Load()), ""
	if _, err := k.Server.Clientset().CoreV1().Secrets(stored.Namespace).Update(t.Context(), stored, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}

	harness.Overwrite(t, f.Files+"/script", `[ $index != $(cat slow) ] || touch done`)
	f.Must(t, 0, "apply", "--force-unlock", k.Holder(t))
	harness.WantFile(t, f.Files+"/done", "")
}

// The hold keeps back the provisioner's command. That must not end in a race with the signal.
func TestStopDuringAHoldKeepsAFinishedProvisioner(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, k, faults := withLedger(t, runtime)
		f.Write(t, "a_override.tf", `resource "probe_file" "first" {
  provisioner "local-exec" { command = "echo ran >>${var.files}/runs" }
}`)
		_, open := f.Hold(t, "after-create-first")
		l := f.Start(t, "apply", "--var=second=false")
		l.Await(t, "the journal is quiet", func() bool { return harness.RestsAt(k.Journal(t), "probe_file.first") })
		faults.Harms(harness.When(writesJournal, harness.Fails))
		open()
		l.Says(t, holds)
		l.Signal(t, syscall.SIGTERM)
		faults.Harms(nil)
		l.Finish(t)
		f.Must(t, 0, "apply", "--var=second=false")
		f.wantLedger(t, "create first")
		harness.WantFile(t, f.Files+"/runs", "ran\n")
	})
}

func TestKillInASlowDeleteBeforeAReplacementAsksNothing(t *testing.T) {
	t.Parallel()
	f, k, _ := withLedger(t, tools.Default(t, "terraform").Runtime)
	f.Must(t, 0, "apply")
	reached, open := f.Hold(t, "before-delete-second")
	replace := []string{"--replace", "probe_file.first", "--replace", second}
	l := f.Start(t, "apply", replace...)
	reached(l)
	l.Await(t, "the journal is quiet", func() bool { j := k.Journal(t); return len(j.Runs) > 0 && len(j.Runs[0].UnderWay) > 0 })
	l.KillPod(t)
	open()
	f.Must(t, 0, "apply", append(replace, "--force-unlock", k.Holder(t))...)
	f.wantLedger(t, "create first", "create second", "delete second", "delete first", "create first", "create second")
}
