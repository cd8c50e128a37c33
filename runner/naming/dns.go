package naming

import "strings"

const (
	maxLabel     = 63
	maxSubdomain = 253
)

// isDNSLabel reports whether s is a lower-case RFC 1123 label.
func isDNSLabel(s string) bool {
	return len(s) <= maxLabel && isDNSPart(s)
}

// isDNSSubdomain reports whether Kubernetes accepts s as the name of most objects: parts joined by
// dots. Unlike a label, a part may be longer than 63 characters.
func isDNSSubdomain(s string) bool {
	if len(s) > maxSubdomain {
		return false
	}
	for part := range strings.SplitSeq(s, ".") {
		if !isDNSPart(part) {
			return false
		}
	}
	return true
}

func isDNSPart(s string) bool {
	return s != "" && s[0] != '-' && s[len(s)-1] != '-' && allBytes(s, func(c byte) bool {
		return isLowerAlnum(c) || c == '-'
	})
}

func isLowerAlnum(c byte) bool { return 'a' <= c && c <= 'z' || isDigit(c) }

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isLowerHex(c byte) bool { return isDigit(c) || 'a' <= c && c <= 'f' }

// allBytes reports whether the predicate is true for every byte of s.
func allBytes(s string, ok func(byte) bool) bool {
	for i := range len(s) {
		if !ok(s[i]) {
			return false
		}
	}
	return true
}
