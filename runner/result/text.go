package result

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// TailSize is the maximum size of [Error.Tail] in bytes.
const TailSize = 512

// cutMark marks the end of a string that was cut.
const cutMark = "… [cut]"

// LineCut marks the end of a line that was cut before secrets were removed from it. The text before
// the mark may end with the beginning of a secret.
const LineCut = " … (line cut)"

// Tail returns diagnostics as the tail of an error: plain text of at most [TailSize] bytes. The
// caller must have removed secrets before.
func Tail(diagnostics string) string { return Cut(Plain(diagnostics), TailSize) }

// Cut returns s if it has at most limit bytes. Otherwise it returns the beginning of s, cut at a
// rune boundary, and a mark that says so, together at most limit bytes. If limit is too small for
// the mark, Cut leaves it out.
func Cut(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	if limit < len(cutMark) {
		return s[:boundary(s, max(limit, 0))]
	}
	return s[:boundary(s, limit-len(cutMark))] + cutMark
}

// gapMark stands for the middle of a string that was abridged.
const gapMark = " … [cut] … "

// Abridge is like [Cut], but keeps the start and the end of s. A script or a chain of wrapped errors
// says first what was tried, and last what went wrong.
func Abridge(s string, limit int) string {
	room := limit - len(gapMark)
	if len(s) <= limit || room <= 0 {
		return Cut(s, limit)
	}
	start := boundary(s, room/2)
	end := len(s) - (room - start)
	for end < len(s) && !utf8.RuneStart(s[end]) {
		end++
	}
	return s[:start] + gapMark + s[end:]
}

// boundary returns the last rune boundary of s at or before i.
func boundary(s string, i int) int {
	for i > 0 && !utf8.RuneStart(s[i]) {
		i--
	}
	return i
}

// escape matches a terminal escape sequence: a control sequence such as a colour, an operating
// system command such as a window title, or a short one.
var escape = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile("\x1b(?:\\[[0-?]*[ -/]*[@-~]|\\][^\x07\x1b\n]*(?:\x07|\x1b\\\\)|[ -/]*[0-~])")
})

// Plain returns s as valid UTF-8 without terminal escape sequences and without
// control characters other than line feed and tab. Invalid bytes become U+FFFD.
func Plain(s string) string {
	s = strings.ToValidUTF8(s, string(utf8.RuneError))
	if strings.IndexFunc(s, isNoise) < 0 {
		return s
	}
	return strings.Map(dropNoise, escape().ReplaceAllString(s, ""))
}

func isNoise(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }

func dropNoise(r rune) rune {
	if isNoise(r) {
		return -1
	}
	return r
}
