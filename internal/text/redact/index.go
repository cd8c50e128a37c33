package redact

import (
	"slices"
	"strings"
)

// headSize is the length of the prefix, in bytes, by which patterns are indexed. A pattern of
// MinLength runes has at least as many bytes.
const headSize = MinLength

type head [headSize]byte

// index finds the longest of many patterns at a position in a text. At almost every position the
// bitmap already rules out a match, without a map lookup.
type index struct {
	pairs  [1 << 16 / 64]uint64 // one bit for the first two bytes of each pattern
	byHead map[head][]string    // longest first
	most   int                  // length of the longest pattern
}

func (x *index) add(pattern string) {
	if len(pattern) < headSize {
		return // normalisation can shorten a value, even four runes to one
	}
	if x.byHead == nil {
		x.byHead = make(map[head][]string)
		x.add(Placeholder) // so that redacted text stays as it is, whatever the secrets are
	}
	h := head([]byte(pattern[:headSize]))
	longestFirst := func(a, b string) int {
		if len(a) != len(b) {
			return len(b) - len(a)
		}
		return strings.Compare(a, b)
	}
	at, known := slices.BinarySearchFunc(x.byHead[h], pattern, longestFirst)
	if known {
		return
	}
	x.byHead[h] = slices.Insert(x.byHead[h], at, pattern)
	x.most = max(x.most, len(pattern))
	word, bit := pair(pattern)
	x.pairs[word] |= bit
}

// withoutStart removes the end of s if that may be the beginning of a pattern, as in a line that was cut within a
// secret.
func (x *index) withoutStart(s string) string {
	for removed := 0; ; removed++ { // what is left may end in the start of another pattern
		i := max(0, len(s)-x.most)
		for i < len(s) && !x.starts(s[i:]) {
			i++
		}
		if i == len(s) {
			return s
		}
		// Among many keys, each letter of base64 starts a pattern. Such a word goes at once, and not letter by letter.
		if s = s[:i]; removed > 8 {
			s = s[:strings.LastIndexAny(s, " \n")+1]
		}
	}
}

// starts reports whether s is a proper prefix of a pattern.
func (x *index) starts(s string) bool {
	if len(s) < headSize {
		for h := range x.byHead {
			if strings.HasPrefix(string(h[:]), s) {
				return true
			}
		}
		return false
	}
	return slices.ContainsFunc(x.byHead[head([]byte(s[:headSize]))], func(pattern string) bool {
		return len(pattern) > len(s) && strings.HasPrefix(pattern, s)
	})
}

// longest returns the length of the longest pattern that is a prefix of s, or 0 if there is none.
func (x *index) longest(s string) int {
	if len(s) < headSize {
		return 0
	}
	if word, bit := pair(s); x.pairs[word]&bit == 0 {
		return 0
	}
	for _, pattern := range x.byHead[head([]byte(s[:headSize]))] {
		if strings.HasPrefix(s, pattern) {
			return len(pattern)
		}
	}
	return 0
}

func (x *index) replace(s string, keep public) string {
	if x.byHead == nil {
		return s
	}
	var out strings.Builder
	done := 0 // s[:done] is in out
	for i := 0; i < len(s); i++ {
		n := x.longest(s[i:])
		if n == 0 || keep.covers(s, i, i+n) {
			continue
		}
		out.WriteString(s[done:i])
		out.WriteString(Placeholder)
		done = x.overlapping(s, i, i+n)
		i = done - 1
	}
	if done == 0 {
		return s
	}
	out.WriteString(s[done:])
	return out.String()
}

// overlapping returns the end of a chain of matches in which each one starts inside the previous
// one. The first match is s[start:end].
func (x *index) overlapping(s string, start, end int) int {
	for i := start + 1; i < end; i++ {
		end = max(end, i+x.longest(s[i:]))
	}
	return end
}

// pair returns the position of the first two bytes of s in the bitmap.
func pair(s string) (word int, bit uint64) {
	n := int(s[0])<<8 | int(s[1])
	return n / 64, 1 << (n % 64)
}
