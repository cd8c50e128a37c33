package jsonscan

import (
	"encoding/binary"
	"math/bits"
)

// A state is scanned as it is decompressed, and gzip delivers a byte every one or two nanoseconds. To keep up, the
// scanner reads white space and strings, which make up most of a state, eight bytes at a time.
const (
	ones  = 0x0101010101010101
	highs = 0x80 * ones
)

// spaceLen returns the number of white-space bytes at the start of b.
func spaceLen(b []byte) int {
	i := 0
	for i < len(b) && isSpace(b[i]) {
		i++
		for i+8 <= len(b) { // skip the spaces of an indentation, eight at a time
			other := binary.LittleEndian.Uint64(b[i:]) ^ ' '*ones
			i += bits.TrailingZeros64(other) / 8
			if other != 0 {
				break
			}
		}
	}
	return i
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

// plainLen returns the number of bytes in b before the first that is special in a JSON string: a
// quote, a backslash or a control character.
func plainLen(b []byte) int {
	i := 0
	for ; i+8 <= len(b); i += 8 {
		if special := special8(binary.LittleEndian.Uint64(b[i:])); special != 0 {
			return i + bits.TrailingZeros64(special)/8
		}
	}
	for i < len(b) && b[i] >= ' ' && b[i] != '"' && b[i] != '\\' {
		i++
	}
	return i
}

// special8 looks for a quote, a backslash or a control character among the eight bytes of x. It returns a word whose
// lowest set bit lies in the lowest such byte, or 0 if there is none.
//
// A subtraction sets the high bit of a byte that is less than what is subtracted from it. One exclusive or moves the
// quote and the control characters, and nothing else, below 0x21. The other moves the backslash below 1.
func special8(x uint64) uint64 {
	control := (x ^ 0x02*ones) - 0x21*ones
	backslash := (x ^ '\\'*ones) - ones
	return (control | backslash) &^ x & highs
}
