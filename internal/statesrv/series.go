package statesrv

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
)

// series is an append-only list of immutable records, each of which caches its JSON. The same records are in many
// successive heads, and encoding them every time would be most of the cost of storing a head.
type series[T any] []member[T]

type member[T any] struct {
	value *T
	line  []byte // the cached JSON of value; nil until it is first encoded
}

// with returns the series with one more record, and leaves s as it is.
func (s series[T]) with(value T) (series[T], error) {
	line, err := encode(value)
	return append(slices.Clip(s), member[T]{&value, line}), err
}

// values yields the records, oldest first.
func (s series[T]) values() iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, m := range s {
			if !yield(*m.value) {
				return
			}
		}
	}
}

// backward yields the records, newest first.
func (s series[T]) backward() iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, m := range slices.Backward(s) {
			if !yield(*m.value) {
				return
			}
		}
	}
}

// encode writes the series as a JSON array. It caches the JSON of each record in s, so the first call must not be
// concurrent with any other use of s.
func (s series[T]) encode(b *bytes.Buffer) error {
	b.WriteByte('[')
	for i := range s {
		if s[i].line == nil {
			line, err := encode(s[i].value)
			if err != nil {
				return err
			}
			s[i].line = line
		}
		if i > 0 {
			b.WriteByte(',')
		}
		b.Write(s[i].line)
	}
	b.WriteByte(']')
	return nil
}

// encodedAs reports whether s and other have the same JSON. Call encode on both first.
func (s series[T]) encodedAs(other series[T]) bool {
	return slices.EqualFunc(s, other, func(a, b member[T]) bool { return string(a.line) == string(b.line) })
}

// UnmarshalJSON reads an array or null.
func (s *series[T]) UnmarshalJSON(data []byte) error {
	var values []*T
	if err := json.Unmarshal(data, &values); err != nil {
		return err
	}
	*s = nil
	for _, v := range values {
		if v != nil {
			*s = append(*s, member[T]{value: v})
		}
	}
	return nil
}
