package envelope

// IsWrapper reports whether an object looks like an attribute with a dynamic type, which is stored as
// value and type.
func IsWrapper(object map[string]any) bool {
	_, ok := object["value"]
	if !ok || len(object) != 2 {
		return false
	}
	kind := object["type"]
	if list, ok := kind.([]any); ok && len(list) == 2 {
		kind = list[0]
	}
	switch kind {
	case "string", "number", "bool", "dynamic", "object", "tuple", "list", "map", "set":
		return true
	}
	return false
}
