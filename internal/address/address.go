// Package address parses the addresses that tofu and terraform give resources.
package address

import "strings"

// WithoutKeys removes the instance keys, which leaves the address in the configuration. A key may
// itself contain brackets and escaped quotes: module.a["x]\"["].module.b[0] becomes
// module.a.module.b.
func WithoutKeys(address string) string { return strings.Join(AroundKeys(address), "") }

// AroundKeys returns what stands before, between and after the instance keys.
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
