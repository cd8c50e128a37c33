package redact

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// secretWords are the words that mark a variable as secret.
var secretWords = []string{"KEY", "SECRET", "TOKEN", "PASS", "CREDENTIAL", "PRIVATE", "AUTH", "CERT", "SESSION"}

// SecretName reports whether the value of an environment variable or a setting with this name
// counts as a secret. That is the case if the name contains KEY, SECRET, TOKEN, PASS, CREDENTIAL,
// PRIVATE, AUTH, CERT or SESSION, in upper or lower case.
func SecretName(name string) bool {
	name = strings.ToUpper(name)
	for _, w := range secretWords {
		if strings.Contains(name, w) {
			return true
		}
	}
	return false
}

// aboutSecret has the last words of variable names, such as key_name, whose values describe a secret but are not secret
// themselves.
var aboutSecret = []string{"name", "names", "namespace", "arn", "arns", "type", "algorithm", "bits", "size", "length"}

// SecretVariable is [SecretName] for the variables of a module, except that key_name, kms_key_arn
// and the like do not count: their values become keys of instances and IDs, which people need.
func SecretVariable(name string) bool {
	last := name[strings.LastIndexAny(name, "_-")+1:]
	return SecretName(name) && !slices.Contains(aboutSecret, strings.ToLower(last))
}

// FromEnv returns the values of the environment variables whose name is a [SecretName]. The entries
// of environ have the form NAME=value, as those of os.Environ.
func FromEnv(environ []string) []string {
	var values []string
	for _, entry := range environ {
		if name, value, ok := strings.Cut(entry, "="); ok && value != "" && SecretName(name) {
			values = append(values, value)
		}
	}
	return values
}

// FromVariables returns the strings and numbers, at any depth, of the sensitive variables in a terraform.tfvars.json.
// The function that is passed says which variables are sensitive. If the document is invalid, FromVariables returns
// what precedes the error: the runtime will reject the document, and may quote it.
func FromVariables(tfvarsJSON []byte, sensitive func(name string) bool) []string {
	dec := json.NewDecoder(bytes.NewReader(tfvarsJSON))
	dec.UseNumber()
	if open, err := dec.Token(); err != nil || open != json.Delim('{') {
		return nil
	}
	var values []string
	for dec.More() {
		token, err := dec.Token()
		name, ok := token.(string)
		if err != nil || !ok {
			return values
		}
		var value any
		if err := dec.Decode(&value); err != nil {
			return values
		}
		if sensitive(name) {
			values = append(values, leaves(value)...)
		}
	}
	return values
}

func leaves(value any) []string {
	switch v := value.(type) {
	case string:
		return []string{v}
	case json.Number:
		return []string{v.String()}
	case []any:
		var all []string
		for _, e := range v {
			all = append(all, leaves(e)...)
		}
		return all
	case map[string]any:
		var all []string
		for _, e := range v {
			all = append(all, leaves(e)...)
		}
		return all
	}
	return nil
}
