package stablejson

import "testing"

// The wanted text is what encoding/json gave with Go 1.26.
func TestMarshal(t *testing.T) {
	got, err := Marshal(map[string]any{"b": []string{"<\u2028\ufffd", ""}, "a": "x\xfe\ufffd<\n", "c": 1.5})
	const want = `{"a":"x\ufffd` + "\ufffd" + `\u003c\n","b":["\u003c\u2028` + "\ufffd" + `",""],"c":1.5}`
	if string(got) != want || err != nil {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}
