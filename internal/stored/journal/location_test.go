package journal

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestLocationOutlivesAnAnswerButNotTheLastEntry(t *testing.T) {
	file := filepath.Join(t.TempDir(), "journal")
	change := func(location string, edit func(*Journal)) Journal {
		h := Handle{Store: File(file), Location: location}
		if err := h.Update(t.Context(), func(j *Journal) error { edit(j); return nil }); err != nil {
			t.Fatal(err)
		}
		j, _ := h.Read(t.Context())
		return j
	}
	change("there", func(j *Journal) { j.Put(Run{Entries: []Entry{{Address: "a.b"}}}); j.Error = &result.Error{} })
	if j := change("", func(j *Journal) { j.SetImportID("a.b", "id") }); j.Location != "there" || j.Error == nil {
		t.Errorf("after an answer: %+v", j)
	}
	change("there", func(j *Journal) { j.Runs = nil })
	if _, err := os.Stat(file); err == nil {
		t.Error("an empty journal is left")
	}
}
