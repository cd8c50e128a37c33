package tfstate

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

func withLineage(data []byte) (File, bool) {
	f, ok := Parse(data)
	if ok {
		f = f.WithLineage()
	}
	return f, ok
}

// TestWithLineage checks that a first state gets a lineage: without one, the runtimes would
// push it over any other state.
func TestWithLineage(t *testing.T) {
	const first = `{"version":4,"terraform_version":"1.12.6","serial":0,"lineage":"","outputs":{},"resources":[]}`
	uuid := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	state, ok := withLineage([]byte(first))
	if !ok || !uuid.MatchString(state.Lineage) || !strings.Contains(string(state.Bytes), `"lineage":"`+state.Lineage+`"`) {
		t.Errorf("a first state became %s with lineage %q, want a lineage", state.Bytes, state.Lineage)
	}
	if again, _ := withLineage([]byte(first)); again.Lineage == state.Lineage {
		t.Errorf("two states have the lineage %s", again.Lineage)
	}
	for text, lineage := range map[string]string{
		`{"version":4,"serial":7,"lineage":"l","resources":[]}`: "l",
		`{"serial":1,"lineage":"","encryption_version":"v0"}`:   "",
	} {
		if state, ok := withLineage([]byte(text)); !ok || string(state.Bytes) != text || state.Lineage != lineage {
			t.Errorf("%s became %s with lineage %q, want it as it is", text, state.Bytes, state.Lineage)
		}
	}
	for _, text := range []string{"", first[:20], "[]", "null", "{}", `{"serial":1}`} {
		if state, ok := withLineage([]byte(text)); ok {
			t.Errorf("%q is the state %s", text, state.Bytes)
		}
	}
}

func TestSameContent(t *testing.T) {
	const state = `{"serial":1,"lineage":"a","outputs":{"x":{"value":1}},"resources":[{"type":"t","instances":[{"attributes":{"id":"1"}}]}]}`
	for name, row := range map[string]struct {
		other string
		want  bool
	}{
		"under another serial":   {strings.Replace(state, `"serial":1,"lineage":"a"`, `"serial":3,"lineage":"b"`, 1), true},
		"another object":         {strings.Replace(state, `"id":"1"`, `"id":"2"`, 1), false},
		"another output":         {strings.Replace(state, `"value":1`, `"value":2`, 1), false},
		"none was read":          {"", false},
		"nothing that proves it": {`{"serial":1,"lineage":"a","outputs":{},"resources":[]}`, false},
	} {
		if got := SameContent([]byte(state), []byte(row.other)); got != row.want {
			t.Errorf("%s: %v, want %v", name, got, row.want)
		}
	}
}

// No part of a state passes for one, and whatever else is valid JSON with a version does: a state has
// to be saved even if the runner does not understand it.
func TestParseDamaged(t *testing.T) {
	const whole = `{"version":4,"serial":3,"lineage":"l","resources":[{"mode":"managed","instances":[{"index_key":1,"attributes":{"id":7}}]}]}`
	const letters, head = `{}[]",:-1x`, len(`{"version":4,`)
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		data, at := []byte(whole), head+random.IntN(len(whole)-head)
		if _, ok := Parse(data[:at]); ok {
			t.Fatalf("%s is a state", data[:at])
		}
		data[at] = letters[random.IntN(len(letters))]
		if _, ok := Parse(data); ok != json.Valid(data) {
			t.Fatalf("%s is a state: %t", data, ok)
		}
	}
}
