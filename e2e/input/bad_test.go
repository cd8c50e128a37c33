package input

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// bad is a mistake in what a run is given, and how the run must respond.
type bad struct {
	name    string
	prepare func(t *testing.T, f *harness.Fixture)
	op      string // apply if empty
	flags   func(f *harness.Fixture) []string
	code    int
	kind    result.Kind
	reason  result.Reason
	says    []string // the error must name the object and the way out
	steps   string   // the steps in the result
}

// badUsage, badConfig and badLayout are the three ways to fail before anything runs.
func badUsage(name string, flags func(*harness.Fixture) []string, says ...string) bad {
	return bad{name: name, flags: flags, code: result.ExitUsage, kind: result.KindStep, reason: result.ReasonUsage, says: says}
}

func badConfig(name string, flags func(*harness.Fixture) []string, says ...string) bad {
	return bad{name: name, flags: flags, code: result.ExitFailed, kind: result.KindStep, reason: result.ReasonConfig, says: says}
}

func badLayout(name string, flags func(*harness.Fixture) []string, says ...string) bad {
	return bad{name: name, flags: flags, code: result.ExitFailed, kind: result.KindImageLayout, reason: result.ReasonConfig, says: says}
}

func (b bad) with(prepare func(*testing.T, *harness.Fixture)) bad { b.prepare = prepare; return b }

func testBad(t *testing.T, cases ...bad) {
	for _, b := range cases {
		t.Run(b.name, b.test)
	}
}

func (b bad) test(t *testing.T) {
	f := harness.NewHarmless(t)
	if b.prepare != nil {
		b.prepare(t, f)
	}
	flags := harness.MoreFlags()(f)
	if b.flags != nil {
		flags = b.flags(f)
	}
	o := f.Must(t, b.code, cmp.Or(b.op, "apply"), flags...)
	if e := o.Result.Error; e == nil || e.Kind != b.kind || e.Reason != b.reason {
		t.Errorf("error = %+v, want kind %s, reason %q", e, b.kind, b.reason)
	} else {
		harness.CheckText(t, e.Tail, b.says)
	}
	if got := o.Steps(); got != b.steps {
		t.Errorf("steps %q, want %q", got, b.steps)
	}
	if calls := f.Started(t); b.steps == "" && calls != "" {
		t.Errorf("the runtime was started before the error was found:\n%s", calls)
	}
	harness.CheckText(t, harness.LastLine(o.Stderr), b.says)
	if strings.Contains(o.String(), "hunter2") {
		t.Error("a secret is printed")
	}
	if t.Failed() {
		t.Log(o)
	}
}

// file prepares a file in the fixture's directory.
func file(name, text string) func(*testing.T, *harness.Fixture) {
	return func(t *testing.T, f *harness.Fixture) { harness.Overwrite(t, filepath.Join(f.Dir, name), text) }
}
