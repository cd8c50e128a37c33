package effect

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func describe(e Effect) string {
	var words []string
	for word, holds := range map[string]bool{
		"creates": e.Creates, "updates": e.Updates, "deletes": e.Deletes, "forgets": e.Forgets,
		"replaces": e.Replaces(), "writes": e.Writes(), "changes": e.Changes(), "tracked": e.StaysTracked(),
	} {
		if holds {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

func TestEachSpellingOfAChangeHasTheSameEffect(t *testing.T) {
	for want, spellings := range map[string][]string{
		"changes creates writes":                  {"create"},
		"changes tracked updates writes":          {"update"},
		"changes deletes tracked":                 {"delete"},
		"changes creates deletes replaces writes": {"replace", "delete create", "create delete"},
		"changes creates forgets replaces writes": {"forget-create", "forget create", "create forget"},
		"forgets": {"forget", "remove"},
		"":        {"", "no-op", "noop", "read", "move", "import", "open", "Create"},
	} {
		for _, spelling := range spellings {
			if got := describe(Of(strings.Fields(spelling)...)); got != want {
				t.Errorf("%q: got %q, want %q", spelling, got, want)
			}
			if !strings.Contains(spelling, " ") && result.Destroys(spelling) != Of(spelling).Deletes {
				t.Errorf("result.Destroys disagrees about %q", spelling)
			}
		}
	}
}

// A combination that no runtime has yet must still count as each of its steps.
func TestFurtherStepsTakeNothingAway(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	words := []string{"create", "update", "delete", "forget", "read", "no-op", "renew"}
	for range 500 {
		random.Shuffle(len(words), func(i, k int) { words[i], words[k] = words[k], words[i] })
		steps := words[:random.IntN(len(words))]
		has := func(step string) bool { return slices.Contains(steps, step) }
		if want := (Effect{has("create"), has("update"), has("delete"), has("forget")}); Of(steps...) != want {
			t.Fatalf("%q gives %+v", steps, Of(steps...))
		}
	}
}

func TestReasonShowsAReplacementThatHasNoWord(t *testing.T) {
	for _, c := range [][3]string{
		{"noop", "cannot_update", "forget-create"}, {"move", "tainted", "forget-create"}, {"import", "requested", "forget-create"},
		{"move", "", "move"}, {"move", "delete_because_no_move_target", "move"}, {"read", "read_because_config_unknown", "read"},
		{"create", "replace_triggered_by", "create"}, {"replace", "tainted", "replace"},
	} {
		if got := Announced(c[0], c[1]); got != c[2] {
			t.Errorf("%q gives %q", c, got)
		}
	}
}
