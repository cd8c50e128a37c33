// Package jsonscan reads parts of a JSON document with encoding/json/jsontext, and checks the rest without keeping it. A
// state can have 64 MiB, and the schema of one provider 19 MB. It accepts what encoding/json accepts.
package jsonscan

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
)

// lenient has the rules of encoding/json, by which Terraform reads a state.
var lenient = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

// Scanner reads one JSON document. It cannot be used after an error.
type Scanner struct {
	decoder *jsontext.Decoder
	source  source
	name    []byte // the last key
}

// New returns a scanner that reads from r.
func New(r io.Reader) *Scanner {
	s := &Scanner{source: source{r: r}}
	s.decoder = jsontext.NewDecoder(&s.source, lenient...)
	return s
}

// Of returns a scanner for data, which it neither copies nor changes.
func Of(data []byte) *Scanner {
	return &Scanner{decoder: jsontext.NewDecoder(bytes.NewBuffer(data), lenient...)}
}

// Offset returns the number of bytes read so far.
func (s *Scanner) Offset() int64 { return s.decoder.InputOffset() + s.source.dropped }

// ReadErr returns the error of the reader, if it has failed. Otherwise an error is the document's fault.
func (s *Scanner) ReadErr() error {
	if s.source.err == io.EOF {
		return nil
	}
	return s.source.err
}

// Peek returns the kind of the next value without reading it, or 0 if there is none.
func (s *Scanner) Peek() jsontext.Kind { return s.decoder.PeekKind() }

// Object reads an object or null. For each key it calls the function member, which has to read the value. The key is
// valid until the next one is read.
func (s *Scanner) Object(member func(key []byte) error) error {
	return s.list('{', '}', func() error {
		quoted, err := s.Text()
		if err != nil {
			return err
		}
		s.name, _ = jsontext.AppendUnquote(s.name[:0], quoted) // it fails only for invalid UTF-8, which it replaces
		return member(s.name)
	})
}

// Array reads an array or null. It calls the function element to read each value.
func (s *Scanner) Array(element func() error) error { return s.list('[', ']', element) }

func (s *Scanner) list(opening, closing jsontext.Kind, element func() error) error {
	switch kind := s.Peek(); kind {
	case 'n', 0:
		return s.Skip()
	case opening:
	default:
		return fmt.Errorf("unexpected %q at byte %d", kind.String(), s.Offset())
	}
	err := s.skipToken()
	for err == nil && s.Peek() != closing {
		err = element()
	}
	if err != nil {
		return err
	}
	return s.skipToken()
}

// Skip reads a value and discards it. It takes no more memory for a large value than for a small one.
func (s *Scanner) Skip() error {
	if kind := s.Peek(); kind == '}' || kind == ']' {
		return s.explain(s.decoder.SkipValue()) // which says that a value is missing
	}
	for depth := s.decoder.StackDepth(); ; {
		if err := s.skipToken(); err != nil || s.decoder.StackDepth() == depth {
			return err
		}
	}
}

func (s *Scanner) skipToken() error {
	s.source.inUnwanted, s.source.given = s.Peek() == '"', 0
	_, err := s.decoder.ReadToken()
	s.source.inUnwanted = false
	if err != nil {
		return s.explain(err)
	}
	return nil
}

// Text reads a value and returns its JSON text, which is valid until the next read.
func (s *Scanner) Text() ([]byte, error) {
	text, err := s.decoder.ReadValue()
	if err != nil {
		return nil, s.explain(err)
	}
	return text, nil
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

// End checks that only white space follows.
func (s *Scanner) End() error {
	end := s.Offset()
	switch _, err := s.decoder.ReadToken(); {
	case s.ReadErr() != nil:
		return s.ReadErr()
	case err == io.EOF:
		s.source.dropped += int64(len(s.decoder.UnreadBuffer())) // so that Offset counts the white space
		return nil
	}
	return fmt.Errorf("something follows its end at byte %d", end)
}

// explain rewords an error of the decoder, whose own text has the keys on the way to the error. Those may be secret.
func (s *Scanner) explain(err error) error {
	at := s.Offset()
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		at, err = syntax.ByteOffset+s.source.dropped, syntax.Err
	}
	switch {
	case s.ReadErr() != nil:
		return s.ReadErr()
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("it ends in the middle, at byte %d", at)
	}
	return fmt.Errorf("%w, at byte %d", err, at)
}
