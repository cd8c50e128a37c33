// Package jsonline prints a JSON value for people.
package jsonline

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Line returns the JSON value in one line. It prints &, < and > unescaped, although Terraform escapes them in a state.
// Text that is not JSON is returned as it is.
func Line(text json.RawMessage) string {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return string(text)
	}
	var line strings.Builder
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // cannot fail for what was decoded
	return strings.TrimSuffix(line.String(), "\n")
}
