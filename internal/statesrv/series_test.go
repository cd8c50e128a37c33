package statesrv

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The JSON of a series must be the same as that of a plain slice, and must be readable again.
func TestSeries(t *testing.T) {
	var none, read series[Event]
	two := none
	for i, note := range []string{"one <&>", "two"} {
		var err error
		if two, err = two.with(Event{ID: note, Version: i}); err != nil {
			t.Fatal(err)
		}
	}
	want := []Event{{ID: "one <&>"}, {ID: "two", Version: 1}}
	text, err := encode(want)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // first as encoded by with, then as read and encoded again
		var got bytes.Buffer
		if err := two.encode(&got); err != nil || got.String() != string(text) {
			t.Errorf("array is %s, %v, want %s", &got, err, text)
		}
		if err := json.Unmarshal(got.Bytes(), &read); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, slices.Collect(read.values())); diff != "" {
			t.Errorf("read back (-want +got):\n%s", diff)
		}
		two = read
	}
	if first := slices.Collect(two.backward()); first[0].ID != "two" || len(first) != 2 {
		t.Errorf("backward it is %+v", first)
	}
	var empty bytes.Buffer
	if err := none.encode(&empty); empty.String() != "[]" || err != nil {
		t.Errorf("an empty array is %s, %v", &empty, err)
	}
	if err := json.Unmarshal([]byte("null"), &read); err != nil || len(read) != 0 {
		t.Errorf("null is read as %d records, %v", len(read), err)
	}
}

// Two writers may extend the same series.
func TestSeriesIsShared(t *testing.T) {
	one, err := series[Event]{}.with(Event{ID: "one"})
	if err != nil {
		t.Fatal(err)
	}
	one = slices.Grow(one, 1)
	a, _ := one.with(Event{ID: "a"})
	b, _ := one.with(Event{ID: "b"})
	if a[1].value.ID != "a" || b[1].value.ID != "b" || len(one) != 1 {
		t.Errorf("they have %s and %s", a[1].value.ID, b[1].value.ID)
	}
}
