package vars

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// Source says where the value of a variable is. launch.VariableSource describes its fields.
type Source struct {
	Name      string
	Secret    string
	ConfigMap string
	Key       string
	JSON      bool
}

func (v Source) String() string {
	if v.Secret != "" {
		return "Secret " + v.Secret
	}
	return "ConfigMap " + v.ConfigMap
}

// valueOf returns the value of a variable as JSON. The map caches the Secrets and ConfigMaps that were read before.
func (c Clients) valueOf(ctx context.Context, v Source, read map[string]content) (json.RawMessage, error) {
	if (v.Secret == "") == (v.ConfigMap == "") {
		return nil, errors.New("name either a Secret or a ConfigMap")
	}
	from, known := read[v.String()]
	if known {
		return from.value(v)
	}
	from, err := c.readSource(ctx, v)
	switch {
	case absent.Is(err):
		return nil, fmt.Errorf("%s does not exist yet", v)
	case err != nil:
		return nil, fmt.Errorf("%s cannot be read: %w", v, err)
	}
	read[v.String()] = from
	return from.value(v)
}

// content is what a Secret or a ConfigMap holds.
type content struct {
	metav1.ObjectMeta
	data map[string][]byte
}

func (c Clients) readSource(ctx context.Context, v Source) (content, error) {
	if v.Secret != "" {
		secret, err := c.Secrets.Get(ctx, v.Secret, metav1.GetOptions{})
		if err != nil {
			return content{}, err
		}
		return content{secret.ObjectMeta, secret.Data}, nil
	}
	configMap, err := c.ConfigMaps.Get(ctx, v.ConfigMap, metav1.GetOptions{})
	if err != nil {
		return content{}, err
	}
	found := content{configMap.ObjectMeta, map[string][]byte{}}
	maps.Copy(found.data, configMap.BinaryData)
	for key, text := range configMap.Data {
		found.data[key] = []byte(text)
	}
	return found, nil
}

// isPlain reports whether the value is an output that is known not to be sensitive.
func (s content) isPlain(v Source) bool {
	key := cmp.Or(v.Key, v.Name)
	return slices.Contains(strings.Fields(s.Annotations[annotationPlain]), plainMark(key, s.data[key]))
}

// value returns the JSON of a variable.
func (s content) value(v Source) (json.RawMessage, error) {
	key := cmp.Or(v.Key, v.Name)
	text, found := s.data[key]
	isJSON := v.JSON || slices.Contains(strings.Fields(s.Annotations[AnnotationJSONKeys]), key)
	switch {
	case !found:
		return nil, fmt.Errorf("%s has no key %s", v, key)
	case !utf8.Valid(text):
		return nil, fmt.Errorf("the key %s of %s is not UTF-8 text: store it in base64", key, v)
	case !isJSON:
		return json.Marshal(string(text))
	case !json.Valid(text):
		return nil, fmt.Errorf("the key %s of %s is not JSON", key, v)
	}
	return text, nil
}
