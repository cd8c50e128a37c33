package root

import "encoding/json"

// OverrideName is the name for the file with the content of [Override]. Both runtimes read it after
// every file whose name does not end in _override.
const OverrideName = "captf_backend_override.tf.json"

// Override returns the content of an override file that declares an empty backend block of the
// given type, to be configured by -backend-config.
// Use it only for a module that declares no backend: it would replace the declared block and its
// settings.
func Override(backend string) []byte {
	type object map[string]any
	b, err := json.Marshal(object{"terraform": object{"backend": object{backend: object{}}}})
	if err != nil {
		return nil // cannot happen: maps of strings can always be encoded
	}
	return append(b, '\n')
}
