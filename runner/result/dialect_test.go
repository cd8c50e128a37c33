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

// randomForCAPTF returns a result that may be beyond each of CAPTF's limits, with the step apply and a failed one among its steps.
func randomForCAPTF(random *rand.Rand) *Result {
	text := func(most int) string {
		return strings.Repeat([]string{"a", "é", "\xff", `"`}[random.IntN(4)], 1+random.IntN(1+random.IntN(most)))
	}
	r := &Result{
		Image: Image{Ref: text(900)}, Runtime: Runtime{Version: text(200), Command: []string{text(6000)}},
		Plan: &Plan{Hash: text(300)}, Drift: &Drift{}, Error: &Error{Kind: KindStep, Step: "failed-" + text(100), Tail: text(900)},
	}
	for range random.IntN(40) {
		r.Steps = append(r.Steps, Step{Name: text(100), Seconds: Seconds(random.Int64N(4e9) - 1e9)})
	}
	for _, name := range []string{"apply", r.Error.Step} {
		r.Steps = slices.Insert(r.Steps, random.IntN(len(r.Steps)+1), Step{Name: name})
	}
	for range random.IntN(1 + random.IntN(70)) {
		r.Plan.Resources = append(r.Plan.Resources, Change{Address: text(1000), Action: "forget-create", AlsoImported: true, AlsoMoved: true})
		r.Drift.Resources = append(r.Drift.Resources, Change{Address: text(1000)})
		r.Error.Resources = append(r.Error.Resources, ErrorResource{text(1000), text(1000)})
	}
	return r
}

func TestCAPTFCanWriteEachResultIntoItsStatus(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		r := randomForCAPTF(random)
		steps := slices.Clone(r.Steps)
		doc := CAPTF.encode(r, MaxSize)
		got, err := captftest.Parse(doc)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"apply", *got.Error.Step} {
			if !slices.ContainsFunc(got.Steps, func(s captftest.Step) bool { return s.Name == name }) {
				t.Fatalf("the step %s is missing from %s", name, doc)
			}
		}
		if !slices.Equal(r.Steps, steps) {
			t.Fatal("the caller's steps have changed")
		}
	}
}

func parseAsCAPTF(t *testing.T, r *Result) captftest.Result {
	t.Helper()
	got, err := captftest.Parse(CAPTF.encode(r, MaxSize))
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestOlderManagerReadsTheCounts(t *testing.T) {
	got := parseAsCAPTF(t, &Result{
		Plan:  &Plan{Create: 1, Update: 2, Replace: 4, Delete: 8, OutputChanges: 3},
		Drift: &Drift{Create: 1, Update: 2, Replace: 4, Delete: 8},
	})
	want := captftest.OlderCounts{Add: 5, Change: 2, Destroy: 12}
	if got.Plan.OlderCounts != want || got.Drift.OlderCounts != want || got.Plan.Outputs != 3 {
		t.Errorf("plan %+v, drift %+v", got.Plan, got.Drift)
	}
}

func TestCAPTFGetsNoNamelessStep(t *testing.T) {
	if step := parseAsCAPTF(t, &Result{Error: &Error{Kind: KindImageLayout}}).Error.Step; step != nil {
		t.Errorf("the step is %q, want null", *step)
	}
}

func TestCAPTFKeepsTheTailLongerThanThePlansList(t *testing.T) {
	r := &Result{Plan: &Plan{}, Error: &Error{Kind: KindBlocked, Tail: strings.Repeat("t", TailSize)}}
	for i := range 60 {
		r.Plan.Resources = append(r.Plan.Resources, Change{Address: fmt.Sprintf("a.%090d", i), Action: "delete"})
	}
	if got := parseAsCAPTF(t, r); got.Error.Tail != r.Error.Tail || len(got.Plan.Resources) == 0 || !got.Plan.Truncated {
		t.Errorf("error %+v, plan %+v", got.Error, got.Plan)
	}
}
