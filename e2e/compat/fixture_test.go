package compat

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// unpack returns a shell in a directory with the content of an archive in testdata.
func unpack(t *testing.T, fixture string) *shell {
	s := newShell(t)
	s.tar("-x", fixture, "--no-same-owner")
	return s
}

// wantAnswers repeats the commands that the release answered about the fixture.
func (s *shell) wantAnswers() {
	for _, a := range decode[[]answer](s.t, read(s.t, s.path("answers.json"))) {
		got := s.run(0, a.Command)
		if strings.Contains(a.Command, "-o json") {
			wantFields(s.t, a.Command, a.Stdout, got)
		} else if diff := cmp.Diff(a.Stdout, got); diff != "" {
			s.t.Errorf("%s (-released +today):\n%s", a.Command, diff)
		}
	}
}

// wantFields compares two streams of JSON values. Today's objects may have more fields.
func wantFields(t *testing.T, what, released, today string) {
	t.Helper()
	values := func(text string) (all []any) {
		for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
			var v any
			check(t, d.Decode(&v))
			all = append(all, v)
		}
		return all
	}
	added := func(p cmp.Path) bool {
		_, field := p.Last().(cmp.MapIndex)
		old, _ := p.Last().Values()
		return field && !old.IsValid()
	}
	if diff := cmp.Diff(values(released), values(today), cmp.FilterPath(added, cmp.Ignore())); diff != "" {
		t.Errorf("%s (-released +today):\n%s", what, diff)
	}
}
