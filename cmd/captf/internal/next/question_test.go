package next

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/result"
)

// listing returns the facts of a run that has asked about a list of n objects, and about a colleague's.
func listing(n int) Facts {
	f, stop := evicted(), cause.Stop{ByName: true}
	run := journal.Run{Started: time.Unix(0, 0), LastWrite: time.Unix(9, 0)}
	for i := range n + 1 {
		at := fmt.Sprint("a.b", i)
		stop.Objects = append(stop.Objects, cause.Object{Kind: cause.Question, Address: at, Candidates: []string{"x"}, Listed: i < n})
		run.Entries = append(run.Entries, journal.Entry{Address: at, Status: journal.Unknown, Search: true, Began: time.Unix(int64(5+i), 0)})
	}
	stop.Objects[1].Made, stop.Objects[n].Doubt = time.Unix(7, 0).UTC(), "it lacks the planned size"
	f.refuse()
	f.Retry.Reason, f.Retry.Cause = string(result.ReasonRecovery), cause.Decode(stop.Encode())
	f.Journal.Put(run)
	return f
}

func wantStep(t *testing.T, f Facts, lacks string, says ...string) {
	t.Helper()
	text := fmt.Sprint(f.Step(Words{Captf: "captf", Stack: "prod"}))
	for _, want := range says {
		if !strings.Contains(text, want) || strings.Contains(text, lacks) {
			t.Errorf("want %q, and no %q:\n%s", want, lacks, text)
		}
	}
}

func TestOneCommandAcceptsTheList(t *testing.T) {
	f := listing(4)
	wantStep(t, f, "the other", "prod --import a.b0=x --import a.b1=x --import a.b2=x --import a.b3=x]", "prod --import a.b4=x]",
		"a.b0: x (age unknown)", "a.b1: x (made at 1970-01-01T00:00:07Z)", "(it lacks the planned size)", "--adopt-by-name",
		"began creating at 1970-01-01T00:00:05Z, and was last seen at 1970-01-01T00:00:09Z")
	f.Journal.SetImportID("a.b0", "another")
	f.Retry.Cause.Objects[1].Candidates = nil // masked
	wantStep(t, f, "a.b0", "prod --import a.b2=x --import a.b3=x]", "--dismiss a.b1")
}

func TestQuestionsBeyondTheCauseAreCounted(t *testing.T) {
	f := listing(30)
	rest := fmt.Sprintf("with the other %d: [captf logs prod", f.stop().More)
	wantStep(t, f, "IMPORT_ID", "--import a.b0=x --import a.b1=x", rest)
	for _, o := range f.stop().Objects {
		f.Journal.SetImportID(o.Address, "x")
	}
	wantStep(t, f, "has been answered", rest)
	for _, e := range f.Journal.Runs[0].Entries {
		f.Journal.SetImportID(e.Address, "x")
	}
	wantStep(t, f, "the other", "has been answered")
}

func TestFailedListNamesTheRights(t *testing.T) {
	f := listing(2)
	wantStep(t, f, "list-crds.yaml", "--import")
	f.Retry.Cause.ListFailed = true
	wantStep(t, f, "recover with", "list-crds.yaml")
}

func TestAddressThatTheRootLacksIsNotAnsweredByAnImport(t *testing.T) {
	for _, importID := range []string{"", "given since"} {
		f := evicted()
		f.refuse(cause.Object{Kind: cause.Question, Address: "a.b", Undeclared: true})
		f.note(journal.Entry{Address: "a.b", Status: journal.Created, ImportID: importID})
		wantStep(t, f, "--import", "lacks this address", "operation recover", "--dismiss a.b")
	}
}
