package jsonscan

import (
	"bytes"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

var documents = []string{
	``, ` `, `{}`, `[]`, `{"a":1}`, ` { "a" : [ 1 , 2.5e-3 , -0 , 0.1E+9 , true , false , null , "x" ] } `,
	`{"a":1,}`, `{,}`, `[1,]`, `[,1]`, `{"a"}`, `{"a":}`, `{a:1}`, `[1 2]`, `{"a":1 "b":2}`, `[1]]`, `{}{}`,
	`01`, `-`, `1.`, `.1`, `1e`, `1e+`, `+1`, `--1`, `0x1`, `1.5.5`, `NaN`, `tru`, `nulL`, `truefalse`,
	`"`, `"a`, `"\"`, `"\\"`, `"\u12"`, `"\u12g4"`, `"\u12aF"`, `"\x"`, "\"\n\"", "\"\x1f\"", "\"\x7f\"", "\"\xff\xfe\"", "\"\x00\"",
	`"0123456789 long enough for eight at a time \" and on \\ 01234567"`, "\"0123456\t\"", "\"01234567\x01\"", "\x00", "{}\x00",
	"\t{\r\n\"a\":\t[\r\n1]}\n", `{"a":1,"b":2}`, `{"a":[1}`, `[{"a":1]`, `{x":1}`, `[100,1.05e10]`, `{1:2}`, `{'a':1}`, `[{]`, `tr`, `t`, `" "`, `"\u09aA"`, `"\ufF00"`, `"\u00/0"`, `"\u00:0"`, `"\u00@0"`, `"\u00G0"`,
	"\"\\u00`0\"", `"\u00g0"`, "\v1", "{\f}",
	` { "a" : 1 , "b":"\\\"}" } `, `{"a":[{"b":"]"},[]],"c":{"d":{}},"e":-1.5e3,"f":null,"\u0061":true}`, "{\"\xff\":1}",
	strings.Repeat("[", 9_999) + `{}` + strings.Repeat("]", 9_999), strings.Repeat("[", 10_000) + `{}` + strings.Repeat("]", 10_000),
	strings.Repeat("[", 9_999) + `{"a":1}` + strings.Repeat("]", 9_999), strings.Repeat("[", 10_000) + `{"a":1}` + strings.Repeat("]", 10_000),
	strings.Repeat("[", 9_999) + `[1]` + strings.Repeat("]", 9_999), strings.Repeat("[", 10_000) + `[1]` + strings.Repeat("]", 10_000),
	`"` + strings.Repeat("é", 100) + `"`, strings.Repeat("[", 10_000) + strings.Repeat("]", 10_000),
	strings.Repeat("[", 10_001) + strings.Repeat("]", 10_001), strings.Repeat(`{"a":`, 10_001) + `1` + strings.Repeat("}", 10_001),
}

// sameAsLibrary checks that the scanner accepts what encoding/json accepts, and finds the same members
// in an object, byte for byte, wherever its window ends.
func sameAsLibrary(t *testing.T, data []byte) {
	t.Helper()
	original := bytes.Clone(data)
	defer func() {
		if !bytes.Equal(data, original) {
			t.Fatalf("%.60q was changed", original)
		}
	}()
	var want map[string]json.RawMessage
	_ = json.Unmarshal(data, &want) // it stays empty unless data is an object
	for _, s := range []*Scanner{Of(data), New(bytes.NewReader(data)), New(iotest.OneByteReader(bytes.NewReader(data)))} {
		got, read := map[string]json.RawMessage{}, s.Skip
		if s.Peek() == '{' {
			read = func() error {
				return s.Object(func(key []byte) error {
					text, err := s.Text()
					got[string(key)] = bytes.Clone(text)
					return err
				})
			}
		}
		valid := read() == nil && s.End() == nil
		if valid != json.Valid(data) {
			t.Fatalf("%.60q: valid is %v", data, valid)
		}
		if valid && !maps.EqualFunc(want, got, slices.Equal) {
			t.Fatalf("%.60q has the members %.60q", data, got)
		}
	}
}

func TestDamagedDocuments(t *testing.T) {
	const whole = `{"a": [1, -0.5e+3, true, false, null], "b\u00e9": {"c": "a long string with \" in it", "d": [[], {}]}}`
	const letters = "{}[]\",:\\ \n01utnf-+.e\x00\xff"
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		data, at := []byte(whole), random.IntN(len(whole))
		sameAsLibrary(t, data[:at])
		data[at] = letters[random.IntN(len(letters))]
		sameAsLibrary(t, data)
	}
}

// The middle of a long string is left out before the decoder sees it, so damage there has to be found all the same.
func TestLongStrings(t *testing.T) {
	pieces := []string{"abc", "é", `\n`, `\"`, `\\`, `\u00e9`, `\ud83d\ude00`, strings.Repeat("x", 300)}
	damage := []string{"", `"`, `\x`, `\u12g4`, "\n", "\xff", `","`, `\`}
	random := rand.New(rand.NewPCG(3, 4))
	for range 60 {
		kinds, text := pieces[random.IntN(3):random.IntN(len(pieces)-2)+3], []byte{}
		for size := random.IntN(100_000); len(text) <= size; {
			text = append(text, kinds[random.IntN(len(kinds))]...)
		}
		at := random.IntN(len(text))
		data := slices.Concat([]byte(`["`), text[:at], []byte(damage[random.IntN(len(damage))]), text[at:], []byte(`", 1]`))
		sameAsLibrary(t, data)
		if s := New(bytes.NewReader(data)); s.Skip() == nil && json.Valid(data) && s.Offset() != int64(len(data)) {
			t.Fatalf("the offset is %d after %d bytes", s.Offset(), len(data))
		}
	}
}

func TestSkippedStringIsNotKept(t *testing.T) {
	for _, piece := range []string{"QUJD", `{\"key\": \"\u003cvalue\u003e\"},\n`} {
		data := []byte(`{"a":["` + strings.Repeat(piece, 8<<20/len(piece)) + `"]}`)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := New(bytes.NewReader(data)).Skip()
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > 1<<20 || err != nil {
			t.Errorf("8 MiB of %s took %d bytes: %v", piece, used, err)
		}
	}
}

func FuzzScan(f *testing.F) {
	for _, d := range documents {
		f.Add([]byte(d))
	}
	f.Fuzz(func(t *testing.T, data []byte) { sameAsLibrary(t, data) })
}
