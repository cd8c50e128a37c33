package explain

// MaxDepth is how many objects and lists may be nested in the JSON of a state. Each difference is
// reported with its whole path, so without a limit a small state could have a huge diff.
const MaxDepth = 256

// nesting follows the depth of JSON as it is read.
type nesting struct {
	depth           int
	quoted, escaped bool
}

// fits takes the next bytes, and reports whether they stay within MaxDepth.
func (n *nesting) fits(data []byte) bool {
	for _, c := range data {
		switch {
		case n.escaped:
			n.escaped = false
		case c == '"':
			n.quoted = !n.quoted
		case n.quoted:
			n.escaped = c == '\\'
		case c == '}', c == ']':
			n.depth--
		case c == '{', c == '[':
			if n.depth++; n.depth > MaxDepth {
				return false
			}
		}
	}
	return true
}
