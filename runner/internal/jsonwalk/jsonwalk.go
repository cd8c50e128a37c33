// Package jsonwalk reads parts of a JSON document without holding the rest in memory. The schema of
// one provider can have 19 MB.
package jsonwalk

import (
	"encoding/json"
	"fmt"
)

// Members calls visit with each key of the object that comes next. visit must read or [Skip] the value.
func Members(d *json.Decoder, visit func(key string) error) error {
	return inside(d, '{', func() error {
		token, err := d.Token()
		if err != nil {
			return err
		}
		key, _ := token.(string) // the decoder allows nothing else here
		return visit(key)
	})
}

// Elements calls visit for each element of the array that comes next. visit must read or [Skip] it.
func Elements(d *json.Decoder, visit func() error) error { return inside(d, '[', visit) }

// inside takes null for an empty object or array.
func inside(d *json.Decoder, opening json.Delim, visit func() error) error {
	switch token, err := d.Token(); {
	case err != nil || token == nil:
		return err
	case token != opening:
		return fmt.Errorf("no %s at byte %d", opening, d.InputOffset())
	}
	for d.More() {
		if err := visit(); err != nil {
			return err
		}
	}
	_, err := d.Token()
	return err
}

// Skip reads past the value that comes next.
func Skip(d *json.Decoder) error {
	for depth := 0; ; {
		token, err := d.Token()
		switch token {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if err != nil || depth <= 0 {
			return err
		}
	}
}
