package harness

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// WantInterrupted checks a run that was stopped in this step.
func WantInterrupted(t *testing.T, o Outcome, step string) {
	t.Helper()
	WantInterruptedWith(t, o, step, result.ExitRetry)
}

// WantInterruptedWith is like [WantInterrupted], but expects the exit code code.
func WantInterruptedWith(t *testing.T, o Outcome, step string, code int) {
	t.Helper()
	if o.Result == nil || o.Result.Error == nil {
		t.Fatalf("no error in the result\n%s", o)
	}
	if e := o.Result.Error; o.Code != code || e.Kind != result.KindInterrupted || e.Step != step {
		t.Errorf("exit %d, error = %+v; want exit %d, %s interrupted\n%s", o.Code, e, code, step, o)
	}
	if o.Result.Partial {
		t.Errorf("the result is partial\n%s", o)
	}
}

// WantState checks the managed resources in the state.
func (f *Fixture) WantState(t *testing.T, want ...string) {
	t.Helper()
	if got := ParseState(t, f.Backend.State(t)).Addresses(); !slices.Equal(got, want) {
		t.Errorf("the state has %v, want %v", got, want)
	}
}

// WantInFlight checks the resources that the result lists because they may be missing from the state.
func WantInFlight(t *testing.T, o Outcome, want ...string) {
	t.Helper()
	var got []string
	if u := o.Result.Unsaved; u != nil {
		for _, r := range u.Resources {
			got = append(got, r.Address)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("unsaved resources %v, want %v\n%s", got, want, o)
	}
}

// CheckText checks that an error message starts in lower case, is short, and contains each of says, which should name
// what has failed and what to do.
func CheckText(t *testing.T, text string, says []string) {
	t.Helper()
	for _, want := range says {
		if !strings.Contains(text, want) {
			t.Errorf("error %q lacks %q", text, want)
		}
	}
	if len(text) > 2000 {
		t.Errorf("error has %d bytes: %.200s", len(text), text)
	}
	if text == "" || unicode.IsUpper(rune(text[0])) || strings.Contains(text, "failed to") {
		t.Errorf("error %q is no sentence of this project", text)
	}
}

func LastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}

// WantGone checks that a file with secrets was removed.
func WantGone(t *testing.T, file string) {
	t.Helper()
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is still there: %v", file, err)
	}
}

func WantFile(t *testing.T, path, want string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if err != nil {
		t.Error(err)
		return
	}
	if string(got) != want {
		t.Errorf("%s holds %q, want %q", path, got, want)
	}
}

// WantSaved checks a run whose runtime could not save the state.
func WantSaved(t *testing.T, o Outcome, saved result.Saved) {
	t.Helper()
	if e := o.Result.Error; e == nil || e.Kind != result.KindStep || e.Reason != result.ReasonStateWrite || e.Step != "apply" {
		t.Errorf("error = %+v, want state-write in apply\n%s", e, o)
	}
	if s := o.Result.State; s == nil || s.Saved != saved {
		t.Fatalf("state = %+v, want %s\n%s", s, saved, o)
	}
	wantFate(t, o)
	if strings.Contains(o.String(), "hunter2") || strings.Contains(o.Stdout+o.Stderr, `"lineage"`) {
		t.Errorf("the state is in the log\n%s", o)
	}
}

// wantFate checks the last line of standard error: it must say where the state is now, and not name a file that was
// moved.
func wantFate(t *testing.T, o Outcome) {
	t.Helper()
	want := o.Result.State.Where
	if o.Result.State.Saved == result.SavedPushed {
		want = "the state was saved after all"
	}
	if last := o.LastLine(); !strings.Contains(last, want) || strings.Contains(last, "push errored.tfstate") {
		t.Errorf("the last line is %q, want it to say %q", last, want)
	}
}

// WantNothingToDo runs an apply that must find nothing to change.
func (f *Fixture) WantNothingToDo(t *testing.T, flags ...string) Outcome {
	t.Helper()
	o := f.Must(t, 0, "apply", append(flags, "--lock-timeout", "0")...)
	WantChanges(t, o, result.Changes{})
	f.WantState(t, Both...)
	return o
}

func WantChanges(t *testing.T, o Outcome, want result.Changes) {
	t.Helper()
	if diff := cmp.Diff(&want, o.Result.Changes, cmpopts.IgnoreFields(want, "OutputChanges")); diff != "" {
		t.Errorf("changes (-want +got):\n%s", diff)
	}
}

func WantUnlock(t *testing.T, o Outcome, want result.Outcome) {
	t.Helper()
	WantUnlockOf(t, o, StaleID, want)
}

func WantUnlockOf(t *testing.T, o Outcome, id string, want result.Outcome) {
	t.Helper()
	u := o.Result.Lock.ForceUnlock
	if u == nil || u.ID != id || u.Outcome != want {
		t.Errorf("forceUnlock = %+v, want %s for %s\n%s", u, want, id, o)
	}
}

// WantFree checks that nobody holds the lock after a run.
func WantFree(t *testing.T, f *Fixture, o Outcome) {
	t.Helper()
	if l := o.Result.Lock; l.ID+l.Who+l.Operation+l.Created != "" {
		t.Errorf("lock = %+v, want no holder", l)
	}
	if id := f.Backend.Holder(t); id != "" {
		t.Errorf("lock %s is still held", id)
	}
}

// WantLocked checks a run that gave up waiting for somebody else's lock.
func WantLocked(t *testing.T, o Outcome, f *Fixture, id string) {
	t.Helper()
	e, l := o.Result.Error, o.Result.Lock
	if e == nil || e.Kind != result.KindStep || e.Reason != result.ReasonLocked {
		t.Fatalf("error = %+v, want locked\n%s", e, o)
	}
	if l.ID != id {
		t.Errorf("lock = %+v, want holder %s\n%s", l, id, o)
	}
	if f.OnServer() && f.Runtime.Name == "terraform" && !tools.Default(t, "terraform").Since("terraform", "1.11") {
		// Terraform 1.10 still prints its own lock info instead of the holder's, except for the ID.
		if l.Who+l.Operation+l.Created != "" {
			t.Errorf("lock = %+v, want only an ID: the rest is that of the one who asked", l)
		}
		return
	}
	if !strings.HasPrefix(l.Who, "runner@") || l.Operation != "OperationTypeApply" || !strings.HasPrefix(l.Created, "2026-01-02") {
		t.Errorf("lock = %+v, want Who, Operation and Created of the holder\n%s", l, o)
	}
}
