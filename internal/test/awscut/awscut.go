// Package awscut truncates the HTTP bodies in a log of the aws provider, as that provider does from version 6.70. The
// tests pin an older version, which logs a long line whole.
package awscut

import (
	"bytes"
	"encoding/json"
	"strings"
)

// The most bytes that the provider logs of a body, including the [Mark].
const (
	RequestLimit = 1024
	AnswerLimit  = 4096
)

// Mark ends a truncated body.
const Mark = "[truncated...]"

// Body returns a logged body as the newer provider logs it.
func Body(logged string, limit int) string {
	shown := limit - len(Mark)
	if len(logged) <= shown {
		return logged
	}
	return strings.ToValidUTF8(logged[:shown], "") + Mark
}

// Entry truncates the bodies in one line of JSON, as the provider writes it to its standard error. It returns any other
// line as it is.
func Entry(line []byte) []byte {
	var fields map[string]json.RawMessage
	if !bytes.Contains(line, []byte(`.body":`)) || json.Unmarshal(line, &fields) != nil {
		return line
	}
	for name, limit := range map[string]int{"http.request.body": RequestLimit, "http.response.body": AnswerLimit} {
		var logged string
		if err := json.Unmarshal(fields[name], &logged); err == nil {
			fields[name], _ = json.Marshal(Body(logged, limit)) // cannot fail for a string
		}
	}
	cut, _ := json.Marshal(fields) // cannot fail for what was read as JSON
	return append(cut, '\n')
}
