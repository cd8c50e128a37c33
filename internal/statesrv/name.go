package statesrv

import (
	"strings"
)

// The limits of a state's name.
const (
	maxName     = 200 // in bytes, so that the escaped name is a valid file name everywhere
	maxSegment  = 128
	maxSegments = 8
)

// CheckName returns a [Refusal] with status 400 if name cannot be a state's name. A name has at
// most 200 bytes and consists of at most 8 segments, joined by "/". Each has 1 to 128 letters,
// digits, ".", "_" and "-", and does not start with a dot. Different names are different states.
func CheckName(name string) error {
	segments := strings.Split(name, "/")
	switch {
	case name == "":
		return badRequest("the state's name is empty")
	case len(name) > maxName:
		return badRequest("the state's name has %d bytes; at most %d are possible", len(name), maxName)
	case len(segments) > maxSegments:
		return badRequest("state name %q has more than %d segments", name, maxSegments)
	}
	for _, s := range segments {
		if !validSegment(s) {
			return badRequest("state name %q: each segment is 1 to %d letters, digits, dots, dashes or underscores and starts with no dot", name, maxSegment)
		}
	}
	return nil
}

func validSegment(s string) bool {
	if s == "" || len(s) > maxSegment || s[0] == '.' {
		return false
	}
	return strings.IndexFunc(s, func(r rune) bool { return !validRune(r) }) < 0
}

func validRune(r rune) bool {
	switch {
	case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9':
		return true
	}
	return r == '.' || r == '_' || r == '-'
}

// escapedSlash replaces "/" in a state's name, as in its URL, to form the first segment of the state's keys. Names do
// not contain "%", so two names never share a key.
const escapedSlash = "%2F"

func dirOf(name string) string { return strings.ReplaceAll(name, "/", escapedSlash) }

// nameOf is the inverse of dirOf. ok is false if the key is not that of a state.
func nameOf(dir string) (name string, ok bool) {
	name = strings.ReplaceAll(dir, escapedSlash, "/")
	return name, CheckName(name) == nil
}

func headKey(name string) string   { return dirOf(name) + "/head.json" }
func eventsKey(name string) string { return dirOf(name) + "/" + eventsFile }
