//go:build privileged

package torture

import (
	"path/filepath"
	"strings"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// next starts an ordinary run like a controller. The pod of the run before has ended, so a lock
// that is still held is stale, and its ID is handed down.
func (tr *trial) next() ending {
	if tr.does.restart {
		return tr.restart()
	}
	flags := tr.staleLock()
	if tr.late != nil {
		defer tr.deliverLate()()
	}
	return tr.ordinary("next", flags...)
}

// restart starts the same container again in its pod, like restartPolicy OnFailure: in the same
// working directory and with the same arguments. Nobody hands down a lock.
func (tr *trial) restart() ending {
	return tr.succeed("restart", tr.task.op(), tr.workdir(), tr.flags()...)
}

// staleLock returns the flags that hand down a lock whose holder is dead.
func (tr *trial) staleLock() (flags []string) {
	if l := tr.store.held(tr.t); lock.Judge(l, func(string) bool { return true }, lock.PodFailed) == lock.Stale {
		flags = []string{"--force-unlock", l.ID()}
	}
	return flags
}

// deliverLate lets the request that a dead run has sent arrive when the next run is about to write
// its state. The returned function checks that this has happened.
func (tr *trial) deliverLate() (wait func()) {
	tr.write(filepath.Join(tr.config, "late.tf"), lateOutput) // gives the run something to write
	writes := tr.proxy.hold(tr.store.request(atStateWrite))
	tr.background(func() {
		defer writes.open()
		select {
		case <-writes.reached:
		case <-tr.t.Context().Done():
			return
		}
		tr.late.open()
		<-tr.late.answered
	})
	return func() {
		select {
		case <-tr.late.answered:
		default:
			tr.t.Error("the late request has not come during the next run")
		}
	}
}

// ordinary does the task in a run that nothing disturbs.
func (tr *trial) ordinary(name string, flags ...string) ending {
	tr.t.Helper()
	return tr.succeedIn(tr.task.op(), name, flags...)
}

func (tr *trial) succeedIn(op, name string, flags ...string) ending {
	tr.t.Helper()
	return tr.succeed(name, op, filepath.Join(tr.dir, name), append(flags, "--lock-timeout", "60")...)
}

// succeed runs a command that must succeed. If it asks about an interrupted create, it must do so after the answer.
func (tr *trial) succeed(name, op, workdir string, flags ...string) ending {
	tr.t.Helper()
	e := tr.runToEnd(name, op, workdir, flags)
	if e.code == result.ExitPerson && strings.Contains(e.log, "may have left an object") {
		tr.answer(e.log)
		e = tr.runToEnd(name+"-answered", op, workdir, flags)
	}
	if e.code != 0 || e.result == nil || !e.result.Succeeded() {
		tr.t.Errorf("the %s run: exit %d, result %s\n%s", name, e.code, e.document, e.log)
	}
	return e
}

func (tr *trial) runToEnd(name, op, workdir string, flags []string) ending {
	tr.t.Helper()
	file := filepath.Join(tr.dir, name+".json")
	j := start(tr.t, tr.command(op, workdir, file, flags...), tr.does.restart, filepath.Join(tr.dir, name+".log"))
	select {
	case <-j.gone:
	case <-time.After(endTimeout):
		tr.t.Fatalf("the %s run goes on:\n%s", name, j.log())
	}
	return tr.ending(j, file)
}

// answer does what a person would, since the test provider gives no receipts: it imports the files that exist and that
// the state lacks, and dismisses the other creates.
func (tr *trial) answer(log string) {
	tr.t.Helper()
	flags := []string{"--dismiss-unknown"}
	if k, ok := tr.store.(*kubeStore); ok {
		flags = append(flags, "--kubeconfig", k.Kubeconfig)
	}
	now := tr.account()
	for _, o := range objects {
		if now.made[o] > now.known[o] && strings.Contains(log, "--import "+o.address+"=") {
			flags = append(flags, "--import", o.address+"="+filepath.Join(tr.files, o.name))
		}
	}
	harness.RecoverAsTold(tr.t, log, flags...)
}
