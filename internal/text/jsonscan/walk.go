package jsonscan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"unicode/utf8"
)

// maxDepth is the maximum nesting depth, the same as that of encoding/json.
const maxDepth = 10_000

// Object reads an object or null. For each key it calls the function member, which has to read the value. The key is
// valid until the next one is read.
func (s *Scanner) Object(member func(key []byte) error) error {
	return s.list('{', '}', func() error {
		if err := s.key(); err != nil {
			return err
		}
		return member(s.name)
	})
}

// Array reads an array or null. It calls the function element to read each value.
func (s *Scanner) Array(element func() error) error { return s.list('[', ']', element) }

// Skip reads a value and discards it.
func (s *Scanner) Skip() error {
	switch s.Peek() {
	case '"':
		return s.skipString()
	case '{':
		return s.list('{', '}', s.skipMember)
	case '[':
		return s.list('[', ']', s.Skip)
	case 't':
		return s.skipWord("true")
	case 'f':
		return s.skipWord("false")
	case 'n':
		return s.skipWord("null")
	}
	return s.skipNumber()
}

// Text reads a value and returns its JSON text, which is valid until the next read.
func (s *Scanner) Text() ([]byte, error) {
	s.Peek()
	s.mark, s.kept = s.pos, s.kept[:0]
	err := s.Skip()
	text := s.buf[s.mark:s.pos]
	if len(s.kept) > 0 {
		s.kept = append(s.kept, text...)
		text = s.kept
	}
	s.mark = -1
	return text, err
}

// Decode reads a value and unmarshals it into target.
func (s *Scanner) Decode(target any) error {
	text, err := s.Text()
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, target); err != nil {
		return fmt.Errorf("value before byte %d: %w", s.Offset(), err)
	}
	return nil
}

// list reads an object, an array or null. It calls the function element to read each member.
func (s *Scanner) list(opening, closing byte, element func() error) error {
	switch c := s.Peek(); {
	case c == 'n':
		return s.Skip()
	case c != opening:
		return s.unexpected()
	case s.depth == maxDepth:
		return fmt.Errorf("it is nested deeper than %d at byte %d", maxDepth, s.Offset())
	}
	s.pos++
	s.depth++
	for more := s.Peek() != closing; more; more = s.accept(',') {
		if err := element(); err != nil {
			return err
		}
		s.Peek()
	}
	s.depth--
	return s.expect(closing)
}

// key reads a key into name, and the colon after it.
func (s *Scanner) key() error {
	if s.Peek() != '"' {
		return s.unexpected()
	}
	text, err := s.Text()
	if err != nil {
		return err
	}
	s.name = append(s.name[:0], text[1:len(text)-1]...)
	if bytes.IndexByte(text, '\\') >= 0 || !utf8.Valid(text) {
		var key string
		_ = json.Unmarshal(text, &key) // cannot fail, since text was just scanned as a valid string
		s.name = append(s.name[:0], key...)
	}
	return s.expect(':')
}

func (s *Scanner) skipMember() error {
	if s.Peek() != '"' {
		return s.unexpected()
	}
	if err := s.skipString(); err != nil {
		return err
	}
	if err := s.expect(':'); err != nil {
		return err
	}
	return s.Skip()
}
