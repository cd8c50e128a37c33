// Package stablejson encodes JSON that goes into a stored digest, and so must never change its bytes.
package stablejson

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"unicode/utf8"
)

// Marshal is [json.Marshal], except that it writes each byte of a string value that is not UTF-8 as the escape \ufffd.
// Before Go 1.27, encoding/json did the same, and it now writes that character itself.
func Marshal(v any) ([]byte, error) {
	return jsonv2.Marshal(v, json.DefaultOptionsV1(), jsonv2.WithMarshalers(jsonv2.MarshalToFunc(encodeString)))
}

func encodeString(to *jsontext.Encoder, text string) error {
	if utf8.ValidString(text) {
		return errors.ErrUnsupported // leaves it to the library
	}
	encoded := []byte{'"'}
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		quoted, _ := json.Marshal(text[:size]) // cannot fail for a string
		if r == utf8.RuneError && size == 1 {
			quoted = []byte(`"\ufffd"`)
		}
		encoded, text = append(encoded, quoted[1:len(quoted)-1]...), text[size:]
	}
	return to.WriteValue(append(encoded, '"'))
}
