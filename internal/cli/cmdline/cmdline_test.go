package cmdline

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestReport(t *testing.T) {
	advise := func(err error) error { return fmt.Errorf("%w (try this)", err) }
	for _, test := range []struct {
		err  error
		code int
		want string
	}{
		{nil, 0, ""},
		{errors.New("no\x1b"), 1, "p: no? (try this)\n"},
		{ErrReported, 1, ""},
		{Exit{Code: 3, Err: errors.New("later")}, 3, "p: later (try this)\n"},
		{Exit{Code: 4}, 4, ""},
		{fmt.Errorf("outer: %w", Usagef("bad")), 2, "p: outer: bad\nusage: p ARG\n"},
		{CheckArgs(nil, 1, "one ARG"), 2, "p: want one ARG, got 0 arguments\nusage: p ARG\n"},
		{CheckFormat("csv", "", "table", "json"), 2, "p: -o \"csv\": want table or json\nusage: p ARG\n"},
	} {
		var got strings.Builder
		if code := Report(&got, "p", "p ARG", test.err, advise); code != test.code || got.String() != test.want {
			t.Errorf("%v: exit code %d and %q, want %d and %q", test.err, code, &got, test.code, test.want)
		}
	}
}

// The output is for a terminal or a pipe, not for a web page.
func TestJSONLeavesHTML(t *testing.T) {
	var got strings.Builder
	if err := JSON(&got, []string{"a && b"}, ""); err != nil || got.String() != `["a && b"]`+"\n" {
		t.Errorf("got %q, error %v", &got, err)
	}
}
