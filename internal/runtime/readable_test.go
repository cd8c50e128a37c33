package runtime

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Whatever the values in a diff say, they stay in it: they reach no event, and so no log.
func TestValuesStayInTheDiff(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"Error: a", "Warning: a", "Saved the plan to: a", "a.b: Refreshing state...", "────", `{"@message":"a"}`, "# a", ""}
	for range 200 {
		want := []string{"Changes to Outputs:"}
		for range random.IntN(8) {
			want = append(want, "        "+pieces[random.IntN(len(pieces))])
		}
		var diff, told []string
		r := &readable{diff: func(line string) { diff = append(diff, line) }, event: func(e Event) { told = append(told, e.Text()) }}
		for _, line := range slices.Concat(want, []string{"Warning: w", "", "  on a.tf line 2, in b:", "    │ var.a is 1", "", "one", "two", "────", "Saved the plan to:", "a/long/path", "    apply p"}) {
			if !r.take(line) {
				t.Fatalf("%q is left to the log", line)
			}
		}
		if got := strings.Join(told, ""); !slices.Equal(diff, want) || got != "Warning: w\n  on a.tf line 2\n\none two" {
			t.Fatalf("diff %q, want %q; events %q", diff, want, got)
		}
	}
}

func TestCodeOfAnErrorIsKeptApartFromItsText(t *testing.T) {
	const code = "\n   2: a = var.a\n    │ var.a is 1"
	var got Event
	r := &readable{event: func(e Event) { got = e }}
	for line := range strings.SplitSeq("Error: e\n\n  with a.b,\n  on a.tf line 2:"+code+"\n\ndetail\n────", "\n") {
		r.take(line)
	}
	if got.Diagnostic.Snippet.Code != code || got.Text() != "Error: e\n  on a.tf line 2, with a.b\n\ndetail" {
		t.Errorf("the code is %q, and the text %q", got.Diagnostic.Snippet.Code, got.Text())
	}
}
