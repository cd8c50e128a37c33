package runner

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/result"
)

func TestApplyInAnotherPodKnowsItsPlan(t *testing.T) {
	r := newScriptRun(t)
	r.command("plan -out=saved -var a=1 -destroy", 0, 0)
	if _, record := r.storedRecords(); record.Location != "" {
		t.Error("after a switch to run, the note of a plan would make captf take the state for a wrapped one")
	}
	r.options.Workdir = t.TempDir() // another pod
	r.write("src/apply.sh", "exit 1")
	if r.command("apply saved", 1, result.ExitFailed); !strings.Contains(r.stderr, ": destroy: exit 1") {
		t.Errorf("the apply is not known to be a destroy: %s", r.stderr)
	}
	r.write("src/apply.sh", "")
	r.command("apply saved", 0, 0)
	if _, isLeft := r.Objects["secrets/"+approval.SecretName("s")]; isLeft {
		t.Error("the note outlives the apply of its plan")
	}
}

func TestPlanWithoutANoteIsRefusedOnlyForAPendingJournal(t *testing.T) {
	r := newScriptRun(t)
	r.deadLock()
	r.killedUpdate()
	if calls := r.command("apply saved", 0, 0); !has(calls, "force-unlock") || !has(calls, "apply -input=false") || !strings.Contains(r.stderr, "nothing has checked") {
		t.Errorf("the commands are %q\n%s", calls, r.stderr)
	}
	r.killedCreate()
	if calls := r.command("apply saved", 1, result.ExitPerson); len(calls) > 0 || !strings.Contains(r.stderr, "under wrap and without -lock=false") {
		t.Errorf("the commands are %q\n%s", calls, r.stderr)
	}
}

func TestOnlyAFullDestroyDropsAllNotes(t *testing.T) {
	for line, want := range map[string]int{"destroy -auto-approve": 0, "destroy -auto-approve -target=a.b": 1, "apply -auto-approve": 1} {
		r := newScriptRun(t)
		r.command("plan -out=saved", 0, 0)
		r.command(line, 0, 0)
		if _, record := r.storedRecords(); len(record.PlanNotes) != want {
			t.Errorf("%s leaves %d notes", line, len(record.PlanNotes))
		}
	}
}
