package vars

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// minSecret is the length from which a secret value is hidden. It repeats redact.MinLength, which the runner uses,
// because importing that package would make every controller link go-cty.
const minSecret = 4

// Secrets are values, as JSON, that no status may show.
type Secrets []json.RawMessage

// In reports whether the JSON of an output contains a part of any of the secrets.
func (s Secrets) In(output json.RawMessage) bool {
	return slices.ContainsFunc(s, func(secret json.RawMessage) bool { return reveals(output, secret) })
}

// reveals reports whether the JSON of an output contains a string or a number that is in secret, at any depth. A value
// with fewer than minSecret characters does not count.
func reveals(output, secret json.RawMessage) bool {
	var list []json.RawMessage
	var members map[string]json.RawMessage
	if json.Unmarshal(secret, &list) == nil || json.Unmarshal(secret, &members) == nil {
		return slices.ContainsFunc(slices.AppendSeq(list, maps.Values(members)), func(part json.RawMessage) bool { return reveals(output, part) })
	}
	var text string
	if json.Unmarshal(secret, &text) != nil {
		if json.Unmarshal(secret, new(bool)) == nil {
			return false
		}
		text = string(secret)
	}
	text = strings.TrimSpace(text)  // a module often trims the newline of a file
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return utf8.RuneCountInString(text) >= minSecret && bytes.Contains(output, quoted[1:len(quoted)-1])
}
