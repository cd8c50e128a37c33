package journal

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestVersion1KeepsEveryField(t *testing.T) {
	stored, err := os.ReadFile("testdata/v1.json")
	j, errDecode := Decode(stored)
	if diff := cmp.Diff(string(stored), string(Encode(j))+"\n"); diff != "" || err != nil || errDecode != nil {
		t.Errorf("%v, %v (-stored +written):\n%s", err, errDecode, diff)
	}
	if _, err := Decode([]byte(`{"version":2}`)); !errors.Is(err, ErrUnreadable) {
		t.Errorf("a later version: %v", err)
	}
}

// A journal that is cut off must never pass for a shorter one.
func TestRoundTrip(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		run := Run{ID: "a"}
		for range 1 + random.IntN(600) {
			run.Entries = append(run.Entries, Entry{Address: fmt.Sprintf("a.b[%q]", string(rune(random.IntN(0x3000)))), Status: Created, ID: fmt.Sprint(random.Int())})
		}
		data := Encode(Journal{Runs: []Run{{ID: "empty"}, run}})
		if j, err := Decode(data); err != nil || len(j.Runs) != 1 || !slices.Equal(j.Runs[0].Entries, run.Entries) {
			t.Fatalf("%d entries do not come back: %v", len(run.Entries), err)
		}
		if _, err := Decode(data[:1+random.IntN(len(data)-1)]); !errors.Is(err, ErrUnreadable) {
			t.Fatalf("cut off: %v", err)
		}
	}
}

func TestWritersKeepEachOthersRuns(t *testing.T) {
	dir := t.TempDir()
	file := File(filepath.Join(dir, "j"))
	handles := map[string]*Handle{"a": {Store: file}, "b": {Store: file}}
	put := func(id, rescue string) {
		if err := handles[id].Update(t.Context(), func(j *Journal) error { j.Put(Run{ID: id, Inputs: "i", Rescue: rescue}); return nil }); err != nil {
			t.Fatal(err)
		}
	}
	put("a", "x")
	put("b", "y")
	put("a", "")
	if j, err := handles["a"].Read(t.Context()); err != nil || !cmp.Equal(j.Runs, []Run{{ID: "b", Inputs: "i", Rescue: "y"}}) {
		t.Errorf("runs %+v, %v", j.Runs, err)
	}
	put("b", "")
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("left %v", left)
	}
}

func TestMenderNeedsProofThatNobodyHasWrittenSince(t *testing.T) {
	taken := Copy{Parts: 1}
	for _, tt := range []struct {
		run   Run
		stale string
		want  bool
	}{
		{Run{Copy: taken, Lock: "a"}, "a", true},
		{Run{Copy: taken, Lock: "a"}, "b", false},
		{Run{Copy: taken}, "", false},
		{Run{Copy: taken, Torn: true}, "", true},
		{Run{Lock: "a", Torn: true}, "a", false},
	} {
		if got := (Journal{Runs: []Run{tt.run}}).Mender(tt.stale) != nil; got != tt.want {
			t.Errorf("%+v with lock %q: %t", tt.run, tt.stale, got)
		}
	}
}
