package result

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/captftest"
)

// CAPTF reads exactly the finished documents, and Decode gets back what they list.
func TestDialectCAPTF(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	coin := func() bool { return random.IntN(2) == 0 }
	keys := []string{"a", "a: b", "a (b)", `": \`, strings.Repeat("é", 40)}
	for range 300 {
		r := &Result{Partial: coin(), Plan: &Plan{}, Drift: &Drift{}, Error: &Error{Kind: KindStep}}
		for i := range random.IntN(70) {
			address := fmt.Sprintf("a.n%02d[%q]", i, keys[random.IntN(len(keys))])
			r.Plan.Resources = append(r.Plan.Resources, Change{Address: address, Action: "update", AlsoImported: coin(), AlsoMoved: coin()})
			r.Drift.Resources = append(r.Drift.Resources, Change{Address: address})
			r.Error.Resources = append(r.Error.Resources, ErrorResource{address, strings.Repeat("no: quota", 1+random.IntN(70))})
		}
		doc := CAPTF.encode(r, MaxSize)
		if _, err := captftest.Parse(doc); (err != nil) != r.Partial {
			t.Fatalf("CAPTF's error is %v for %s", err, doc)
		}
		got, err := Decode(doc)
		if err != nil {
			t.Fatalf("%v: %s", err, doc)
		}
		planned, drifted, failed := got.Plan.Resources, got.Drift.Resources, got.Error.Resources
		if got.Partial != r.Partial || got.Plan.Truncated != (len(planned) < len(r.Plan.Resources)) ||
			!slices.Equal(planned, r.Plan.Resources[:len(planned)]) || !slices.Equal(drifted, r.Drift.Resources[:len(drifted)]) ||
			!slices.EqualFunc(failed, r.Error.Resources[:len(failed)], func(a, b ErrorResource) bool { return a.Address == b.Address }) {
			t.Fatalf("decoded %+v, %+v and %+v from %s", got.Plan, got.Drift, got.Error, doc)
		}
	}
}
