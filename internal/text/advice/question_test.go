package advice

import (
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/stored/cause"
)

func TestEachCauseHasItsAnswers(t *testing.T) {
	const dismiss, byHand, untaint = `--dismiss 'a.b["c"]'`, `--import 'a.b["c"]'="${IMPORT_ID?}"`, ""
	for name, c := range map[string]struct {
		cause cause.Object
		want  []string
	}{
		"no candidate": {cause.Object{Kind: cause.Question}, []string{byHand, dismiss}},
		"candidates": {
			cause.Object{Kind: cause.Question, Candidates: []string{"1", "$(2)"}},
			[]string{`--import 'a.b["c"]=1'`, `--import 'a.b["c"]=$(2)'`, dismiss},
		},
		"no import":            {cause.Object{Kind: cause.Question, NoImport: true, Candidates: []string{"1"}}, []string{dismiss}},
		"lost secret":          {cause.Object{Kind: cause.LostSecret, Candidates: []string{"1"}}, []string{dismiss, `--import 'a.b["c"]=1'`}},
		"lost secret, no ID":   {cause.Object{Kind: cause.LostSecret}, []string{dismiss, byHand}},
		"half made, tainted":   {cause.Object{Kind: cause.HalfMade, Tainted: true}, []string{untaint, dismiss}},
		"half made, untainted": {cause.Object{Kind: cause.HalfMade}, []string{dismiss}},
	} {
		q := Question{Object: c.cause}
		q.Address = `a.b["c"]`
		var got []string
		for _, answer := range q.Answers() {
			got = append(got, answer.Flags)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
