package jsonscan

import (
	"bytes"
	"encoding/json/jsontext"
	"io"
)

const (
	// maxEscape is the length of the longest escape sequence, such as \u00e9.
	maxEscape = 6
	// longString is how many bytes of a string the decoder gets before any are left out. Its buffer has grown by then,
	// so that the rest is checked in large pieces.
	longString = 16 << 10
)

// source is the input of a decoder. A decoder holds each string in memory as a whole, and an encrypted state is little
// more than one string. So source leaves out the middle of a long string that is only being skipped.
type source struct {
	r   io.Reader
	err error // the error that r has returned, or io.EOF at the end of the input

	inUnwanted bool  // the decoder is reading a string that will be discarded
	given      int   // how many bytes it has got since that string began
	inEscape   bool  // what the decoder has got may end within an escape sequence
	dropped    int64 // the number of bytes left out
}

func (s *source) Read(p []byte) (n int, err error) {
	if s.inUnwanted && s.given > longString && !s.inEscape && len(p) > 2*maxEscape {
		n = s.readPastString(p)
	} else {
		n = s.read(p)
	}
	s.given += n
	s.inEscape = mayEndInEscape(p[:n])
	if n > 0 {
		return n, nil
	}
	return 0, s.err
}

// mayEndInEscape is false if b, a piece of a string, is sure not to end within an escape sequence.
func mayEndInEscape(b []byte) bool {
	last := bytes.LastIndexByte(b, '\\')
	if last < 0 || len(b)-last >= maxEscape {
		return len(b) < maxEscape
	}
	before := len(bytes.TrimRight(b[:last], `\`))
	isEscaped := (last-before)%2 == 1
	return before == 0 || !isEscaped && (last == len(b)-1 || b[last+1] == 'u')
}

// read returns at least one byte, or sets err. A decoder would ask a reader that returns nothing for ever.
func (s *source) read(p []byte) (n int) {
	for tries := 0; n == 0 && s.err == nil; tries++ {
		if tries == 100 {
			s.err = io.ErrNoProgress
			break
		}
		n, s.err = s.r.Read(p)
	}
	return n
}

// readPastString drops input for as long as it is the valid content of a string, and reads what follows into p.
func (s *source) readPastString(p []byte) (n int) {
	for s.err == nil {
		n += s.read(p[1+n : len(p)-1]) // with room for two quotes
		content := contentLen(p[:n+2])
		if content == 0 && n >= maxEscape {
			break
		}
		s.dropped += int64(content)
		n = copy(p[1:], p[1+content:1+n])
	}
	return copy(p, p[1:1+n])
}

// contentLen looks at b without its first and last byte. If that is the valid content of a string, except for a cut-off
// escape sequence at its end, contentLen returns the length of the valid part. Otherwise it returns 0.
func contentLen(b []byte) int {
	b[0] = '"'
	for end := len(b) - 1; end > max(len(b)-1-maxEscape, 1); end-- {
		was := b[end]
		b[end] = '"'
		isValid := jsontext.Value(b[:end+1]).IsValid(lenient...)
		b[end] = was
		if isValid {
			return end - 1
		}
	}
	return 0
}
