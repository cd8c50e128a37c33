package tfstate

import (
	"bytes"
	"encoding/json"
	"reflect"
)

// DeposedMark follows the address of a deposed object in a message.
const DeposedMark = " (deposed)"

// SameValues compares a state before and after a refresh, and reports whether every object and data source is
// unchanged. The second result has the addresses of the objects that the refresh has removed. A data source that only
// one of the states has is ignored, because it comes from a change to the configuration.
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
		_ = d.Decode(&v) // cannot fail: the data comes from a parsed state
		return withoutEmpty(v)
	}
	return bytes.Equal(a, b) || reflect.DeepEqual(decode(a), decode(b))
}

// withoutEmpty turns empty lists and maps in v into null, so that they compare equal. Many providers return an empty
// collection from a create and null from a read, or the reverse.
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
