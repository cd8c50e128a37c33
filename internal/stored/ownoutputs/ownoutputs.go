// Package ownoutputs defines the copy of the outputs that a Job leaves of a state which captf cannot read. For
// a state in its root's own backend, the copy is in the Secret of the [state.Pointer]. For an encrypted state it
// has a Secret of its own. It has no value of a sensitive output: the team has chosen to protect those.
package ownoutputs

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"

	"github.com/captf/captf-runner/runner/state"
)

// Key is the key of the copy in that Secret.
const Key = "outputs"

// maxSize leaves room in a Secret of 1 MiB.
const maxSize = 900 << 10

// Encode returns the copy for a state.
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

// Decode returns the outputs in the data of that Secret, and false if it has no copy.
func Decode(data map[string][]byte) (outputs map[string]state.Output, found bool) {
	found = json.Unmarshal(data[Key], &outputs) == nil
	return outputs, found
}

// digestKey has the SHA-256 of the encrypted state that a copy was made from.
const digestKey = "state-digest"

// SecretName returns the name of the Secret with the copy for an encrypted state.
func SecretName(suffix string) string { return "captf-outputs-" + suffix }

// ForEncrypted returns the data of that Secret. stateData is the data of the state's first Secret.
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
