package journal

import (
	"strings"
	"testing"
)

// Each release takes a run without digests for one that a later run has passed, and knows no other mark.
func TestPassedIsStoredAsTheLackOfDigests(t *testing.T) {
	for _, passed := range []bool{false, true} {
		run := Run{ID: "1", Inputs: "digest-1", Files: "digest-2", Passed: passed, Entries: []Entry{{Address: "a.b", Status: Unknown}}}
		data := Encode(Journal{Runs: []Run{run}})
		if strings.Contains(string(data), "digest") == passed {
			t.Errorf("passed is %t, and the journal is %s", passed, data)
		}
		read, err := Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range []Run{run, read.Runs[0]} {
			if r.Passed != passed || r.HadInputs("digest-1") == passed || r.HadInputs("other") {
				t.Errorf("passed is %t, and the run is %+v", passed, r)
			}
		}
	}
}
