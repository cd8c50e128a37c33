// Package address composes and parses the addresses that tofu and terraform give resources.
package address

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
)

// Resource returns the address of a resource from its fields in a state.
func Resource(module, mode, kind, name string) string {
	if mode == "data" {
		kind = "data." + kind
	}
	return strings.TrimPrefix(module+"."+kind+"."+name, ".")
}

// Instance returns the address of an instance of a resource from its index_key in a state.
func Instance(resource string, key json.RawMessage) string {
	if len(key) == 0 || string(key) == "null" {
		return resource
	}
	var text string
	if json.Unmarshal(key, &text) == nil {
		return resource + Key(text)
	}
	return resource + "[" + string(key) + "]"
}

// WithoutKeys removes the instance keys, which leaves the address in the configuration. A key may
// itself contain brackets and escaped quotes: module.a["x]\"["].module.b[0] becomes
// module.a.module.b.
func WithoutKeys(address string) string { return strings.Join(AroundKeys(address), "") }

// AroundKeys splits an address at its instance keys, and returns the pieces without the keys. For module.a[0].b.c these
// are "module.a" and ".b.c".
func AroundKeys(address string) (parts []string) {
	var out strings.Builder
	inKey, inQuotes := false, false
	for i := 0; i < len(address); i++ {
		switch c := address[i]; {
		case inQuotes && c == '\\':
			i++
		case inKey && c == '"':
			inQuotes = !inQuotes
		case inQuotes:
		case c == '[':
			inKey = true
			parts = append(parts, out.String())
			out.Reset()
		case c == ']':
			inKey = false
		case !inKey:
			out.WriteByte(c)
		}
	}
	return append(parts, out.String())
}

// InModule returns the address of a resource within its own module, without keys.
func InModule(address string) string {
	address = WithoutKeys(address)
	for {
		path, ok := strings.CutPrefix(address, "module.")
		if !ok {
			return address
		}
		_, address, _ = strings.Cut(path, ".")
	}
}

// Type returns the type of a managed resource.
func Type(address string) string {
	kind, _, _ := strings.Cut(InModule(address), ".")
	return kind
}

var templateMarks = strings.NewReplacer("${", "$${", "%{", "%%{")

// Literal escapes what would start an expression in a string of a configuration.
func Literal(text string) string { return templateMarks.Replace(text) }

// Key returns a string instance key as it appears in an address, such as ["a"].
func Key(key string) string { return "[" + Quote(key) + "]" }

// Quote returns text as a quoted HCL string. HCL knows fewer escapes than Go or JSON do, so their quoting cannot be
// used.
func Quote(text string) string {
	var b strings.Builder
	for _, r := range Literal(text) {
		switch i := strings.IndexRune("\n\r\t\"\\", r); {
		case i >= 0:
			b.WriteString(`\` + `nrt"\`[i:i+1])
		case unicode.IsPrint(r):
			b.WriteRune(r)
		case r <= 0xffff:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			fmt.Fprintf(&b, `\U%08x`, r)
		}
	}
	return `"` + b.String() + `"`
}
