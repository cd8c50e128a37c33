package redact

import (
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/result"
)

// unpacked returns v and what a module gets out of it with base64decode, jsondecode or yamldecode.
func unpacked(v string) []string {
	all := []string{v}
	for _, enc := range base64s {
		// Many words are valid base64, but few of them stand for text.
		if text, err := enc.DecodeString(v); err == nil && isText(string(text)) {
			v = string(text)
			all = append(all, v)
			break
		}
	}
	return append(all, FromSettings(v)...)
}

func isText(s string) bool { return result.Plain(s) == strings.ReplaceAll(s, "\r", "") }

// setting matches a name and its value, quoted or plain.
var setting = lazyregexp.New(`([\w-]+)"?[ \t]*[=:][ \t]*("(?:[^"\\]|\\.)*"|'[^']*'|[^\s,;&"'{}\[\]]+)`)

// FromSettings returns the values in a text in HCL, JSON or YAML whose name is that of a
// [SecretVariable]. The text does not have to be valid, but a value has to be in the line of its
// name.
func FromSettings(text string) []string {
	var values []string
	for line := range strings.Lines(text) {
		if !strings.ContainsAny(strings.TrimRight(line, "=\r\n"), "=:") || !SecretName(line) {
			continue
		}
		for _, m := range setting().FindAllStringSubmatch(line, -1) {
			value, err := strconv.Unquote(m[2])
			if err != nil {
				value = strings.Trim(m[2], `"'`)
			}
			if SecretVariable(m[1]) {
				values = append(values, value)
			}
		}
	}
	return values
}
