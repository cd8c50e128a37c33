package redact

import (
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// Keep tells r the address of a resource or the path of a file of the module. From then on, [Redactor.String] replaces
// nothing within its dotted names, such as helm_release.postgres. These names are in the module's source anyway, and
// "helm_release.(sensitive)" would reveal that the secret is "postgres". The key of an instance is still redacted like
// any other value.
func (r *Redactor) Keep(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, part := range address.AroundKeys(name) {
		if part = strings.Trim(part, "."); strings.Contains(part, ".") {
			if r.public == nil {
				r.public = public{}
			}
			r.public[part] = true
		}
	}
}

// Address returns the address of a resource without secrets in its keys, see [Redactor.Keep].
func (r *Redactor) Address(address string) string {
	r.Keep(address)
	return r.String(address)
}

// public is a set of dotted names that are never replaced.
type public map[string]bool

// maxName is how many bytes around a secret are searched for the ends of a name.
const maxName = 512

// covers reports whether s[start:end] is part of a public name in s.
func (p public) covers(s string, start, end int) bool {
	for first := max(0, start-maxName); start > first && inName(s[start-1]); {
		start--
	}
	for last := min(len(s), end+maxName); end < last && inName(s[end]); {
		end++
	}
	return p[strings.Trim(s[start:end], ".")]
}

func inName(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c >= 0x80 || strings.IndexByte("_-./", c) >= 0
}
