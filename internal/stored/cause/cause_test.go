package cause

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestShortenedStopCountsWhatItLeavesOut(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		whole := Stop{NeedsPlan: random.IntN(2) == 0}
		for range 1 + random.IntN(50) {
			whole.Objects = append(whole.Objects, Object{Kind: kinds[random.IntN(len(kinds))], Address: strings.Repeat(`"<é`, random.IntN(30))})
		}
		got := Decode(whole.Encode())
		n := len(got.Objects)
		if diff := cmp.Diff(&Stop{Objects: whole.Objects[:n], More: len(whole.Objects) - n, NeedsPlan: whole.NeedsPlan}, got); diff != "" {
			t.Fatal(diff)
		}
	}
}

func TestStopThatIsNotUnderstoodIsIgnored(t *testing.T) {
	for _, text := range []string{
		``, `{}`, `{"objects":1}`, `{"objects":[{"kind":"busy"},{"kind":"of a later version"}]}`,
		`{"objects":[{"kind":"helm-pending","release":{"name":"--debug"}}]}`,
		`{"objects":[{"kind":"busy","address":"` + strings.Repeat("x", maxSize) + `"}]}`,
	} {
		if got := Decode([]byte(text)); got != nil {
			t.Errorf("%s gives %+v", text, got)
		}
	}
}
