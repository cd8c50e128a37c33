package textfile

import (
	"encoding/binary"
	"math/rand"
	"strings"
	"testing"
	"testing/quick"
	"unicode/utf16"
)

func inUTF16(text string, order binary.ByteOrder) string {
	data, _ := binary.Append(nil, order, utf16.Encode([]rune(text)))
	return string(data)
}

func TestEveryEncodingGivesTheSameText(t *testing.T) {
	same := func(random string) bool {
		text := "{é\ufffd\n" + random
		for _, saved := range []string{
			text, bom + text, inUTF16(text, binary.LittleEndian), inUTF16(text, binary.BigEndian), inUTF16(bom+text, binary.BigEndian),
			inUTF16(bom+strings.ReplaceAll(text, "\n", "\r\n"), binary.LittleEndian),
		} {
			if got, err := Decode("f", []byte(saved)); err != nil || string(got) != text {
				return false
			}
		}
		return true
	}
	if err := quick.Check(same, &quick.Config{Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}

func TestUnchanged(t *testing.T) {
	for _, text := range []string{"", "x", "{}\r\n", "# Jos\xe9\na = 1\n"} {
		if got, err := Decode("f", []byte(text)); err != nil || string(got) != text {
			t.Errorf("%q became %q, %v", text, got, err)
		}
	}
}

func TestRefused(t *testing.T) {
	for text, want := range map[string]string{
		"{\n\"Jos\xe9\": 1}":            "f: line 2 is not UTF-8",
		"a\nb\x00\n\x00":                "f: line 2 has a NUL byte",
		"\xff\xfe\x00\x00a\x00\x00\x00": "UTF-32",
		"\xff\xfea":                     "half a character",
		"\xff\xfe\x00\xd8":              "half a character",
		"\xff\xfe\x00\xd8a\x00":         "half a character",
		"\x1f\x8b\x08\x00":              "gzip",
		strings.Repeat(" ", 1<<20+1):    "f is larger than 1 MiB",
	} {
		if _, err := read("f", strings.NewReader(text), 1<<20); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: error %v, want %q", text, err, want)
		}
	}
}
