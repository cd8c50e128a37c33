package tfstate

import (
	"slices"
	"testing"
)

func TestSecretsAreWhatIsMarkedOrGenerated(t *testing.T) {
	const (
		input = `{"type": "get_attr", "value": "input"}`
		key   = `{"type": "index", "value": {"value": "a", "type": "string"}}`
		index = `{"type": "index", "value": {"value": 1, "type": "number"}}`
	)
	for name, row := range map[string]struct {
		kind, attributes, marks string
		want                    []string
	}{
		"a secret name":      {"kubernetes_secret", `{"secret_name": "db", "password": "unmarked"}`, `[]`, nil},
		"an old runtime":     {"random_bytes", `{"hex": "6162", "length": 2}`, `null`, []string{"6162"}},
		"a whole attribute":  {"t", `{"input": {"a": ["x", 12345678901234567890, true]}, "id": "i"}`, `[[` + input + `]]`, []string{"x", "12345678901234567890"}},
		"not its type":       {"t", `{"input": {"value": "x", "type": "string"}}`, `[[` + input + `]]`, []string{"x"}},
		"within a dynamic":   {"t", `{"input": {"value": {"a": ["x", "y"]}, "type": ["map", ["list", "string"]]}}`, `[[` + input + `,` + key + `,` + index + `]]`, []string{"y"}},
		"a mark of nothing":  {"t", `{"input": ["x"]}`, `[[` + input + `,` + index + `], [` + input + `,` + key + `]]`, nil},
		"marks of no format": {"t", `{"input": "x"}`, `{}`, nil},
	} {
		objects, err := Objects([]byte(`{"version": 4, "resources": [{"mode": "managed", "type": "` + row.kind + `", "name": "a",
			"instances": [{"attributes": ` + row.attributes + `, "sensitive_attributes": ` + row.marks + `}]}]}`))
		if err != nil {
			t.Fatal(err)
		}
		if got := objects[0].Secrets(); !slices.Equal(got, row.want) {
			t.Errorf("%s: the secrets are %q, want %q", name, got, row.want)
		}
	}
}
