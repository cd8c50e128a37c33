// Package textfile reads text as people save it: with a byte order mark, or in UTF-16, as the ">" of
// Windows PowerShell writes it.
package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const bom = "\ufeff"

// ReadFile reads a file of at most limit bytes, which may be a pipe, and decodes it as [Decode] does.
func ReadFile(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return read(path, file, limit)
}

// ReadArg is like [ReadFile], but reads stdin for "-".
func ReadArg(arg string, stdin io.Reader, limit int64) ([]byte, error) {
	if arg == "-" {
		return read("standard input", stdin, limit)
	}
	return ReadFile(arg, limit)
}

func read(name string, r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s is larger than %d MiB", name, limit>>20)
	}
	return Decode(name, data)
}

// Decode returns the content of a file as UTF-8 without a byte order mark. An error has the file's name and the cause,
// but none of the content.
//
// A JSON object in an 8-bit encoding such as Windows-1252 is refused: the encoding cannot be known, and JSON parsers
// silently replace bytes that are not UTF-8. Other formats may have such bytes in comments, so Decode leaves them to
// their parsers.
func Decode(name string, data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		return nil, fmt.Errorf("%s: it is gzip: decompress it first, as with gunzip", name)
	}
	var err error
	if order := utf16Order(data); order != nil {
		data, err = fromUTF16(data, order)
	}
	if data = bytes.TrimLeft(data, bom); err == nil {
		err = check(data)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: save it as UTF-8", name, err)
	}
	return data, nil
}

// TrimLine removes what a file adds to a value of one line: a byte order mark and the line ending.
func TrimLine(value string) string { return strings.TrimRight(strings.TrimPrefix(value, bom), "\r\n") }

// utf16Order returns the byte order of data if it begins with a UTF-16 byte order mark or with an ASCII character in
// UTF-16. Otherwise it returns nil.
func utf16Order(data []byte) binary.ByteOrder {
	if len(data) < 2 {
		return nil
	}
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if first := order.Uint16(data); first == 0xfeff || 0 < first && first < utf8.RuneSelf {
			return order
		}
	}
	return nil
}

// fromUTF16 converts UTF-16 to UTF-8, and CRLF to LF. That restores the original bytes of a state that was saved with
// PowerShell's ">".
func fromUTF16(data []byte, order binary.ByteOrder) ([]byte, error) {
	text := make([]byte, 0, len(data)/2)
	for len(data) >= 2 {
		r, size := rune(order.Uint16(data)), 2
		if utf16.IsSurrogate(r) {
			if size = 4; len(data) < size {
				break
			}
			if r = utf16.DecodeRune(r, rune(order.Uint16(data[2:]))); r == utf8.RuneError {
				break
			}
		}
		text, data = utf8.AppendRune(text, r), data[size:]
	}
	if len(data) > 0 {
		return nil, errors.New("it begins as UTF-16, but has half a character")
	}
	return bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), nil
}

func check(text []byte) error {
	isJSON, number := bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")), 0
	for line := range bytes.Lines(text) {
		number++
		switch {
		case bytes.IndexByte(line, 0) >= 0:
			return fmt.Errorf("line %d has a NUL byte, as in UTF-32 or a mix of encodings", number)
		case isJSON && !utf8.Valid(line):
			return fmt.Errorf("line %d is not UTF-8, perhaps Windows-1252", number)
		}
	}
	return nil
}
