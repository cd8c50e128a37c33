package explain

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/state"
)

// diff compares two states, and checks that no output format contains a secret.
func diff(t *testing.T, before, after string) *Difference {
	t.Helper()
	d, err := Diff(strings.NewReader(before), strings.NewReader(after))
	if err != nil {
		t.Fatal(err)
	}
	var people strings.Builder
	if err := d.WriteText(&people); err != nil {
		t.Fatal(err)
	}
	hasNoSecret(t, "the text", people.String())
	program, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	hasNoSecret(t, "the JSON", string(program))
	return d
}

//go:fix inline
func ptr(s string) *string { return new(s) }

// document returns a small state.
func document(serial, lineage, resources, outputs string) string {
	return `{"version":4,"terraform_version":"1.5.7","serial":` + serial + `,"lineage":"` + lineage + `","outputs":{` + outputs + `},"resources":[` + resources + `]}`
}

// resource returns a resource with a single instance.
func resource(kind, fields string) string {
	return `{"mode":"managed","type":"` + kind + `","name":"x","provider":"provider[\"example.test/a/b\"]","instances":[{` + fields + `}]}`
}

func TestDiffNotes(t *testing.T) {
	with := func(lineage, serial string) string { return document(serial, lineage, "", "") }
	for _, c := range []struct{ name, before, after, want string }{
		{"the same", with("a", "1"), with("a", "1"), "byte for byte"},
		{"another lineage", with("a", "1"), with("b", "2"), "lineages differ"},
		{"older", with("a", "2"), with("a", "1"), "the second is older"},
		{"two writers", with("a", "1"), document("1", "a", "", `"o":{"value":1,"type":"number"}`), "same serial"},
		{"white space", with("a", "1"), with("a", "1") + "\n", "they differ only in formatting"},
		{"no lineage", with("", "1"), with("a", "1"), "one of them has no visible lineage"},
		{"newer", with("a", "1"), with("a", "2"), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := strings.Join(diff(t, c.before, c.after).Notes, "\n")
			if !strings.Contains(got, c.want) || (c.want == "") != (got == "") {
				t.Errorf("notes %q, want %q", got, c.want)
			}
		})
	}
}

func TestDiffSaysWhichStateItCannotRead(t *testing.T) {
	good := document("1", "a", "", "")
	for _, c := range []struct{ name, before, after, want string }{
		{"first", "<html>", good, "the first state"},
		{"second", good, `{"version":3}`, "the second state"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Diff(strings.NewReader(c.before), strings.NewReader(c.after))
			if !errors.Is(err, state.Corrupt) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want one of %s", err, c.want)
			}
		})
	}
}

func TestDiffHidesTheValuesThatHelmRepeats(t *testing.T) {
	const marks = `[[{"type":"get_attr","value":"values"},{"type":"index","value":{"value":0,"type":"number"}}]]`
	release := func(serial, sensitive string) string {
		attributes := `{"values":["hook: h-` + serial + `"],"metadata":{"revision":` + serial + `,"notes":"see h-` + serial + `","values":"{\"hook\":\"h-` + serial + `\"}"}}`
		return document(serial, "a", resource("helm_release", `"attributes":`+attributes+`,"sensitive_attributes":`+sensitive), "")
	}
	for sensitive, want := range map[string]int{marks: 0, "[]": 6} {
		text, _ := json.Marshal(diff(t, release("1001", sensitive), release("1002", sensitive)).Changed)
		if strings.Count(string(text), "h-100") != want || !strings.Contains(string(text), `"1002"`) {
			t.Errorf("want the revision, and %d values: %s", want, text)
		}
	}
}
