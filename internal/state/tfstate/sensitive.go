package tfstate

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/state/envelope"
)

// generated has the secret attributes of the resource types that generate secrets. Their providers declare them
// sensitive, but older runtimes mark in a state only what the configuration has made sensitive.
var generated = map[string][]string{
	"random_password": {"result", "bcrypt_hash"},
	"random_bytes":    {"base64", "hex"},
	"tls_private_key": {"private_key_pem", "private_key_pem_pkcs8", "private_key_openssh"},
}

// Secrets returns the strings and numbers of the object that the state marks as sensitive, and those that a resource
// such as random_password has generated. It guesses nothing from the name of an attribute.
func (o Object) Secrets() (secrets []string) {
	var attributes any
	d := json.NewDecoder(bytes.NewReader(o.Attributes))
	d.UseNumber()
	_ = d.Decode(&attributes) // an object without attributes has no secrets
	for _, name := range generated[o.Type] {
		secrets = append(secrets, texts(member(attributes, name))...)
	}
	var paths [][]struct{ Value any }
	_ = json.Unmarshal(o.sensitive, &paths) // it may have none
	for _, path := range paths {
		value := attributes
		for _, step := range path {
			value = member(value, unwrapped(step.Value)) // a key or an index comes with its type
		}
		secrets = append(secrets, texts(value)...)
	}
	return secrets
}

// member returns the value under a name or at an index, or nil.
func member(outer, key any) any {
	switch key := key.(type) {
	case string:
		if object, _ := unwrapped(outer).(map[string]any); object[key] != nil {
			return object[key]
		}
		object, _ := outer.(map[string]any) // a real object may just look like the wrapper of a dynamic value
		return object[key]
	case float64:
		if list, _ := unwrapped(outer).([]any); key >= 0 && key < float64(len(list)) {
			return list[int(key)]
		}
	}
	return nil
}

// texts returns the strings and numbers in a value, at any depth.
func texts(value any) (all []string) {
	var elements []any
	switch value := unwrapped(value).(type) {
	case string:
		return []string{value}
	case json.Number:
		return []string{value.String()}
	case []any:
		elements = value
	case map[string]any:
		elements = slices.Collect(maps.Values(value))
	}
	for _, element := range elements {
		all = append(all, texts(element)...)
	}
	return all
}

func unwrapped(value any) any {
	if object, _ := value.(map[string]any); envelope.IsWrapper(object) {
		return object["value"]
	}
	return value
}
