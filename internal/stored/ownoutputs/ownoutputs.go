// Package ownoutputs is the format of a copy of a state's outputs. A Job stores this copy if captf cannot read the
// state itself. For a state in the root module's own backend, the copy is in the Secret of the [state.Pointer]. For an
// encrypted state, it has a Secret of its own.
//
// The copy omits the values of sensitive outputs, since whoever chose such a backend or encryption wants them
// protected.
package ownoutputs

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"

	"github.com/captf/captf-runner/runner/state"
)

// Key is the key under which a Secret holds the copy of the outputs.
const Key = "outputs"

// maxSize is the maximum size of the encoded outputs. It leaves room for other data in a Secret of 1 MiB.
const maxSize = 900 << 10

// Encode returns the outputs of an unencrypted state as JSON, with null in place of each sensitive value.
func Encode(plain []byte) ([]byte, error) {
	summary, err := state.ReadJSON(bytes.NewReader(plain))
	if err != nil {
		return nil, err
	}
	outputs := map[string]state.Output{}
	for name, output := range summary.Outputs {
		if output.Sensitive {
			output = state.Output{Sensitive: true, Value: []byte("null"), Type: []byte(`"dynamic"`)}
		}
		outputs[name] = output
	}
	text, err := json.Marshal(outputs)
	if len(text) > maxSize {
		return nil, errors.New("they are too large for a Secret")
	}
	return text, err
}

// Decode returns the outputs that a Secret's data has under [Key], and false if it has none.
func Decode(data map[string][]byte) (outputs map[string]state.Output, found bool) {
	found = json.Unmarshal(data[Key], &outputs) == nil
	return outputs, found
}

// digestKey is the key, in the Secret with the outputs, of the SHA-256 of the encrypted state that they were copied
// from.
const digestKey = "state-digest"

// SecretName returns the name of the Secret with the copy of an encrypted state's outputs.
func SecretName(suffix string) string { return "captf-outputs-" + suffix }

// ForEncrypted returns the data for the Secret that [SecretName] names. Its first argument is the result of [Encode].
// stateData is the data of the state's first Secret, whose digest is stored so that a reader notices an outdated copy.
func ForEncrypted(encoded []byte, stateData map[string][]byte) map[string][]byte {
	return map[string][]byte{Key: encoded, digestKey: digest(stateData)}
}

// DecodeForEncrypted is the inverse of [ForEncrypted]. It returns false if the state was written since.
func DecodeForEncrypted(data, stateData map[string][]byte) (outputs map[string]state.Output, found bool) {
	if !bytes.Equal(data[digestKey], digest(stateData)) {
		return nil, false
	}
	return Decode(data)
}

func digest(stateData map[string][]byte) []byte {
	sum := sha256.Sum256(stateData[state.DataKey])
	return sum[:]
}
