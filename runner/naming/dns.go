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

func isDNSPart(s string) bool { return isWord(s, lowerAlnum, "-") }

// The sets of characters that names are made of.
const (
	lowerHex   = "0123456789abcdef"
	lowerAlnum = lowerHex + "ghijklmnopqrstuvwxyz"
	alnum      = lowerAlnum + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// hasOnly reports whether each character of s is in the set.
func hasOnly(s, set string) bool { return strings.Trim(s, set) == "" }

// isWord reports whether s starts and ends with one of the letters, and has only letters and marks in between.
func isWord(s, letters, marks string) bool {
	return s != "" && strings.Trim(s, marks) == s && hasOnly(s, letters+marks)
}
