package plannote

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// The fixture has a plan file, and the record in which 5b1c85ee has sealed its note.
func TestReleasedNoteOpens(t *testing.T) {
	dir := t.TempDir()
	if out, err := exec.Command("tar", "-xzf", "../../../../e2e/compat/testdata/located.tar.gz", "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var objects struct {
		Secrets []struct{ Data map[string][]byte }
	}
	text, _ := os.ReadFile(dir + "/objects.json")
	if err := json.Unmarshal(text, &objects); err != nil {
		t.Fatal(err)
	}
	var notes [][]byte
	for _, secret := range objects.Secrets {
		record, _ := approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
		notes = append(notes, record.PlanNotes...)
	}
	if note := KeyOf(dir + "/plan").Find(notes...); note == nil || note.Suffix == "" {
		t.Errorf("%d notes give %+v", len(notes), note)
	}
}
