package tfstate

import (
	"bytes"
	"encoding/json"
	"reflect"
)

// DeposedMark follows the address of a deposed object in a message.
const DeposedMark = " (deposed)"

// SameValues reports whether a refresh has found every object and data source of a state as it was. A
// data source that only one of the two has comes from a change to the root, and does not count.
func SameValues(before, after []byte) (same bool, missing []string) {
	old, errOld := Objects(before)
	objects, errNow := Objects(after)
	now := map[[2]string]json.RawMessage{}
	for _, o := range objects {
		now[[2]string{o.Address, o.Deposed}] = o.Attributes
	}
	same = errOld == nil && errNow == nil
	for _, was := range old {
		switch is, there := now[[2]string{was.Address, was.Deposed}]; {
		case there:
			same = same && sameJSON(was.Attributes, is)
		case was.Deposed != "":
			missing = append(missing, was.Address+DeposedMark)
		case !was.Data:
			missing = append(missing, was.Address)
		}
	}
	return same && missing == nil, missing
}

func sameJSON(a, b json.RawMessage) bool {
	decode := func(data []byte) (v any) {
		d := json.NewDecoder(bytes.NewReader(data))
		d.UseNumber()
		_ = d.Decode(&v) // it was read as JSON
		return withoutEmpty(v)
	}
	return bytes.Equal(a, b) || reflect.DeepEqual(decode(a), decode(b))
}

// withoutEmpty turns empty collections into null. Many providers return the one from a create and the
// other from a read.
func withoutEmpty(v any) any {
	switch v := v.(type) {
	case map[string]any:
		if len(v) == 0 {
			return nil
		}
		for key, element := range v {
			v[key] = withoutEmpty(element)
		}
	case []any:
		if len(v) == 0 {
			return nil
		}
		for i, element := range v {
			v[i] = withoutEmpty(element)
		}
	}
	return v
}
