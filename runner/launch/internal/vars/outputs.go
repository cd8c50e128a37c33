package vars

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Annotations of the Secret with the outputs.
const (
	// AnnotationOutputsOf is the suffix of the state that the outputs are from.
	AnnotationOutputsOf = "captf.io/outputs-of"
	// AnnotationJSONKeys names the keys, with spaces between them, that hold JSON and not a string.
	AnnotationJSONKeys = "captf.io/json-keys"
	// annotationPlain has a [plainMark] for each output that is not sensitive, with spaces between them.
	annotationPlain = "captf.io/plain-outputs"
)

// Outputs describes the Secret with the outputs of an object, for [Clients.WriteOutputs].
type Outputs struct {
	Secret string
	Of     naming.Object
	Owners []metav1.OwnerReference
	Values map[string]state.Output
	// Plain has the outputs that are not sensitive. Their keys are marked, so that the Secret's readers need not hide
	// them.
	Plain map[string]json.RawMessage
	// KeepExisting writes the Secret only if it is missing.
	KeepExisting bool
}

// plainMark returns the entry of annotationPlain that marks one value of a key as not sensitive. It contains a digest
// of the value, so it no longer matches if a person or an older controller writes another value there.
func plainMark(key string, value []byte) string {
	sum := sha256.Sum256(value)
	return fmt.Sprintf("%s=%x", key, sum[:8])
}

func (o Outputs) plainMarks(data map[string][]byte) string {
	var marks []string
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if o.Plain[key] != nil {
			marks = append(marks, plainMark(key, data[key]))
		}
	}
	return strings.Join(marks, " ")
}

// WriteOutputs creates or updates the Secret with the outputs. If a Secret of that name exists and is not for this
// object's outputs, it returns an error and changes nothing.
func (c Clients) WriteOutputs(ctx context.Context, o Outputs) error {
	have, err := c.Secrets.Get(ctx, o.Secret, metav1.GetOptions{})
	suffix := naming.Suffix(o.Of)
	switch {
	case absent.Is(err):
		have = &corev1.Secret{Name: o.Secret}
	case err != nil:
		return err
	case have.Annotations[AnnotationOutputsOf] != suffix:
		return fmt.Errorf("it exists, and is not for the outputs of %s: name another, or delete it", o.Of)
	case o.KeepExisting:
		return nil
	}
	data, jsonKeys := outputData(o.Values)
	want := have.DeepCopy()
	want.Data = data
	want.OwnerReferences = o.Owners
	metav1.SetMetaDataAnnotation(&want.ObjectMeta, AnnotationOutputsOf, suffix)
	metav1.SetMetaDataAnnotation(&want.ObjectMeta, AnnotationJSONKeys, strings.Join(jsonKeys, " "))
	metav1.SetMetaDataAnnotation(&want.ObjectMeta, annotationPlain, o.plainMarks(data))
	if have.UID == "" {
		_, err = c.Secrets.Create(ctx, want, metav1.CreateOptions{})
	} else if !equality.Semantic.DeepEqual(have, want) {
		_, err = c.Secrets.Update(ctx, want, metav1.UpdateOptions{})
	}
	return err
}

// outputData converts Terraform outputs to Secret data. Strings are stored as they are. Other values are stored as
// JSON, and listed in jsonKeys. If the only output is naming.ModuleOutput, each of its attributes becomes a key.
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
		_ = json.Compact(&compact, values[name]) // cannot fail: the value was parsed as JSON
		data[name] = compact.Bytes()
		jsonKeys = append(jsonKeys, name)
	}
	return data, jsonKeys
}
