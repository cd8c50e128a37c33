package explain

import (
	"encoding/json"
	"strings"
	"testing"
)

// read explains a state, and checks that no output format contains a secret.
func read(t *testing.T, text string) *Document {
	t.Helper()
	d, err := Read(strings.NewReader(text))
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

func advised(d *Document, topic string) string { return strings.Join(d.adviceOn(topic), "\n") }
