package jsonscan

import "strings"

// skipString reads a string, whose opening quote is the next byte.
func (s *Scanner) skipString() error {
	s.pos++
	for {
		s.pos += plainLen(s.buf[s.pos:])
		switch c := s.current(); {
		case c == '"':
			s.pos++
			return nil
		case c < ' ', c == '\\' && !s.escape():
			return s.unexpected()
		}
	}
}

// escape reads an escape sequence, whose backslash is the next byte, as far as it is valid.
func (s *Scanner) escape() bool {
	s.pos++
	if !s.accept('u') {
		return s.acceptAny(`"\/bfnrt`)
	}
	for range 4 {
		if !s.acceptAny("0123456789abcdefABCDEF") {
			return false
		}
	}
	return true
}

func (s *Scanner) skipWord(word string) error {
	for i := range len(word) {
		if !s.accept(word[i]) {
			return s.unexpected()
		}
	}
	return nil
}

func (s *Scanner) skipNumber() error {
	s.accept('-')
	valid := s.accept('0') || s.digits()
	if valid && s.accept('.') {
		valid = s.digits()
	}
	if valid && s.acceptAny("eE") {
		s.acceptAny("+-")
		valid = s.digits()
	}
	if !valid {
		return s.unexpected()
	}
	return nil
}

// digits consumes digits, and reports whether there was one.
func (s *Scanner) digits() (found bool) {
	for c := s.current(); '0' <= c && c <= '9'; c = s.current() {
		s.pos++
		found = true
	}
	return found
}

// acceptAny consumes the next byte if it is in set.
func (s *Scanner) acceptAny(set string) bool {
	c := s.current()
	return strings.IndexByte(set, c) >= 0 && s.accept(c)
}
