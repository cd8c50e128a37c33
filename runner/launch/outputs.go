package launch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Annotations of the Secret of [Spec.OutputsTo].
const (
	// AnnotationOutputsOf is the suffix of the state that the outputs are from.
	AnnotationOutputsOf = "captf.io/outputs-of"
	// AnnotationJSONKeys names the keys, with spaces between them, that hold JSON and not a string.
	AnnotationJSONKeys = "captf.io/json-keys"
)

// outputData returns the data of that Secret, and its keys that hold JSON. The members of
// naming.ModuleOutput stand for that, if it is the only output.
func outputData(outputs map[string]state.Output) (data map[string][]byte, jsonKeys []string) {
	var values map[string]json.RawMessage
	if len(outputs) != 1 || json.Unmarshal(outputs[naming.ModuleOutput].Value, &values) != nil {
		values = map[string]json.RawMessage{}
		for name, output := range outputs {
			values[name] = output.Value
		}
	}
	data = map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		var text *string
		if json.Unmarshal(values[name], &text) == nil && text != nil {
			data[name] = []byte(*text)
			continue
		}
		var compact bytes.Buffer
		_ = json.Compact(&compact, values[name]) // it was read as JSON
		data[name], jsonKeys = compact.Bytes(), append(jsonKeys, name)
	}
	return data, jsonKeys
}

// writeOutputs makes a Secret hold the outputs of the state. It leaves one alone that it has not made.
func (p *pass) writeOutputs(ctx context.Context, name string) error {
	if p.seen.State.Encrypted || p.seen.State.Summary == nil {
		return errors.New("the state is encrypted or cannot be read")
	}
	have, err := p.Clients.Secrets.Get(ctx, name, metav1.GetOptions{})
	suffix := naming.Suffix(p.id)
	switch {
	case absent.Is(err):
		have = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}}
	case err != nil:
		return err
	case have.Annotations[AnnotationOutputsOf] != suffix:
		return fmt.Errorf("it exists, and is not for the outputs of %s: name another, or delete it", p.id)
	}
	want := have.DeepCopy()
	data, jsonKeys := outputData(p.seen.State.Summary.Outputs)
	want.Data, want.OwnerReferences = data, plainOwner(p.ref)
	metav1.SetMetaDataAnnotation(&want.ObjectMeta, AnnotationOutputsOf, suffix)
	metav1.SetMetaDataAnnotation(&want.ObjectMeta, AnnotationJSONKeys, strings.Join(jsonKeys, " "))
	if have.UID == "" {
		_, err = p.Clients.Secrets.Create(ctx, want, metav1.CreateOptions{})
	} else if !equality.Semantic.DeepEqual(have, want) {
		_, err = p.Clients.Secrets.Update(ctx, want, metav1.UpdateOptions{})
	}
	return err
}
