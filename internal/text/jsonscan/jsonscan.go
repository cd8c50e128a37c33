// Package jsonscan reads parts of a JSON document, and checks the rest without keeping it. It accepts
// what encoding/json accepts, in a fraction of the time: a state can have 64 MiB, and the schema of one
// provider 19 MB.
package jsonscan

import (
	"fmt"
	"io"
)

const windowSize = 32 << 10

// Scanner reads a JSON document through a fixed buffer, the window, so that its memory does not grow with the input. It
// cannot be used after an error.
type Scanner struct {
	r      io.Reader
	err    error  // the error that r has returned, or io.EOF at the end of the input
	buf    []byte // the window
	pos    int    // index in buf of the first unread byte
	before int64  // number of bytes in earlier windows
	depth  int    // number of open brackets

	mark int    // index in buf where the value that Text is reading starts; -1 outside Text
	kept []byte // the part of that value that was in earlier windows
	name []byte // the last key
}

// New returns a scanner that reads from r.
func New(r io.Reader) *Scanner { return &Scanner{r: r, buf: make([]byte, 0, windowSize), mark: -1} }

// Of returns a scanner for data, which it neither copies nor changes.
func Of(data []byte) *Scanner { return &Scanner{buf: data, mark: -1} }

// Offset returns the number of bytes read so far.
func (s *Scanner) Offset() int64 { return s.before + int64(s.pos) }

// ReadErr returns the error of the reader, if it has failed. Otherwise an error is the document's fault.
func (s *Scanner) ReadErr() error {
	if s.err == io.EOF {
		return nil
	}
	return s.err
}

// Peek skips white space and returns the next byte without consuming it. It returns 0 if there is none.
func (s *Scanner) Peek() byte {
	if s.pos < len(s.buf) && s.buf[s.pos] > ' ' {
		return s.buf[s.pos]
	}
	for {
		s.pos += spaceLen(s.buf[s.pos:])
		if s.pos < len(s.buf) {
			return s.buf[s.pos]
		}
		if !s.fill() {
			return 0
		}
	}
}

// End checks that only white space follows.
func (s *Scanner) End() error {
	if s.Peek(); s.err != io.EOF {
		return s.unexpected()
	}
	return nil
}

// current is like Peek, but does not skip white space.
func (s *Scanner) current() byte {
	if s.pos == len(s.buf) && !s.fill() {
		return 0
	}
	return s.buf[s.pos]
}

// accept consumes the next byte if it is c.
func (s *Scanner) accept(c byte) bool {
	if s.current() != c {
		return false
	}
	s.pos++
	return true
}

// expect skips white space and consumes the next byte, which must be c.
func (s *Scanner) expect(c byte) error {
	if s.Peek() != c {
		return s.unexpected()
	}
	s.pos++
	return nil
}

// fill moves the window forward. At the end of the input it returns false and sets err.
func (s *Scanner) fill() bool {
	if s.r == nil {
		s.err = io.EOF
	}
	if s.err != nil {
		return false
	}
	if s.mark >= 0 {
		s.kept = append(s.kept, s.buf[s.mark:]...)
		s.mark = 0
	}
	s.before += int64(len(s.buf))
	s.pos, s.buf = 0, s.buf[:0]
	for range 100 {
		n, err := s.r.Read(s.buf[:cap(s.buf)])
		if n > 0 {
			s.buf = s.buf[:n]
			return true
		}
		if err != nil {
			s.err = err
			return false
		}
	}
	s.err = io.ErrNoProgress
	return false
}

// unexpected returns the error for a next byte that is not allowed here, or is missing.
func (s *Scanner) unexpected() error {
	switch s.err {
	case nil:
		return fmt.Errorf("unexpected %q at byte %d", s.buf[s.pos], s.Offset())
	case io.EOF:
		return fmt.Errorf("it ends in the middle, at byte %d", s.Offset())
	}
	return s.err
}
