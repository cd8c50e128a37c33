package backendconfig

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// blocks names, for each backend, the setting that HCL must write as a nested block. In a JSON file, that setting looks
// like any other.
var blocks = map[string]string{"kubernetes": "exec", "remote": "workspaces", "cos": "assume_role", "oss": "assume_role"}

// File returns the settings of this type of backend as a file for init, or nil if there are none. It is in HCL, because
// OpenTofu reads the strings of a file in JSON as templates, and Terraform does not.
func File(backend string, settings []Setting) (file []byte) {
	byKey := func(a, b Setting) int { return strings.Compare(a.Key, b.Key) }
	for _, s := range slices.SortedFunc(slices.Values(settings), byKey) {
		var members map[string]json.RawMessage
		switch {
		case !s.IsJSON:
			file = fmt.Appendf(file, "%s = %s\n", s.Key, address.Quote(s.Value))
		case s.Key == blocks[backend] && json.Unmarshal([]byte(strings.Trim(s.Value, "[]")), &members) == nil: // JSON may put a block into a list
			file = fmt.Appendf(file, "%s {\n", s.Key)
			for _, key := range slices.Sorted(maps.Keys(members)) {
				file = fmt.Appendf(file, "  %s = %s\n", key, expression(string(members[key])))
			}
			file = append(file, "}\n"...)
		default:
			file = fmt.Appendf(file, "%s = %s\n", s.Key, expression(s.Value))
		}
	}
	return file
}

var jsonString = lazyregexp.New(`"(\\.|[^"\\])*"`)

// expression turns a valid JSON value into an HCL expression. The two syntaxes differ only in how strings are escaped.
func expression(value string) string {
	return jsonString().ReplaceAllStringFunc(value, func(quoted string) (text string) {
		_ = json.Unmarshal([]byte(quoted), &text)
		return address.Quote(text)
	})
}
