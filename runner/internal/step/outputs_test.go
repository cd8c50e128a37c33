package step

import (
	"encoding/json"
	"testing"

	"github.com/captf/captf-runner/runner/runtime"
)

// TestScriptUndisturbed in e2e/wrap compares such texts with those of the real runtimes.
func TestOutputsText(t *testing.T) {
	for event, want := range map[string]string{
		`{"b": {"sensitive": true}, "a": {"type": "string", "value": "é \"q\""}}`:     "a = \"é \\\"q\\\"\"\nb = <sensitive>",
		`{"a": {"type": ["map", ["set", "number"]], "value": {"k": [1e3], "l": []}}}`: "a = tomap({\n  \"k\" = toset([\n    1000,\n  ])\n  \"l\" = toset([])\n})",
		`{"a": {"type": ["tuple", ["bool", ["object", {}]]], "value": [true, {}]}}`:   "a = [\n  true,\n  {},\n]",
		`{"a": {"type": ["list", "string"], "value": [null]}}`:                        "",
		`{"a": {"type": "string", "value": "two\nlines"}}`:                            "",
		`{"a": {"type": "number", "value": "none"}}`:                                  "",
		`{"a": {"value": 1}}`: "",
	} {
		var outputs map[string]runtime.Value
		if err := json.Unmarshal([]byte(event), &outputs); err != nil {
			t.Fatal(err)
		}
		if got := outputsText(outputs); got != want {
			t.Errorf("%s gives:\n%s", event, got)
		}
	}
}
