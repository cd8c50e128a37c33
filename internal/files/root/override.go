package root

import "fmt"

// OverrideName is the name for the file with the content of [Override]. Both runtimes read it after
// every file whose name does not end in _override.
const OverrideName = "captf_backend_override.tf.json"

// Override returns the content of an override file that declares an empty backend block of the
// given type, to be configured by -backend-config.
// Use it only for a module that declares no backend: it would replace the declared block and its
// settings.
func Override(backend string) []byte {
	return fmt.Appendf(nil, `{"terraform":{"backend":{%q:{}}}}`+"\n", backend)
}
