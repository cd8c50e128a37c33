package launch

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

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/runflag"
)

// VariableSource takes the value of a variable from a Secret or a ConfigMap in the object's namespace.
// The value is hidden in logs, diffs, events and conditions.
type VariableSource struct {
	// Name is that of the variable. A rendered [Root] must have it in Declared.
	Name string `json:"name"`
	// Exactly one of Secret and ConfigMap is set.
	Secret    string `json:"secret,omitempty"`
	ConfigMap string `json:"configMap,omitempty"`
	// Key is the key in it; empty means Name.
	Key string `json:"key,omitempty"`
	// JSON reads the value as JSON, for a list or a map, and not as a string. The Secret of
	// [Spec.OutputsTo] says that by itself.
	JSON bool `json:"json,omitempty"`
}

func (v VariableSource) String() string {
	if v.Secret != "" {
		return "Secret " + v.Secret
	}
	return "ConfigMap " + v.ConfigMap
}

// lackingError says why a variable has no value. It never quotes one.
type lackingError struct{ error }

func lacks(v VariableSource, format string, args ...any) error {
	return lackingError{fmt.Errorf("variable %s: %w", v.Name, fmt.Errorf(format, args...))}
}

// source is a Secret or a ConfigMap.
type source struct {
	metav1.ObjectMeta
	data map[string][]byte
}

func (c Clients) readSource(ctx context.Context, v VariableSource) (source, error) {
	if v.Secret != "" {
		secret, err := c.Secrets.Get(ctx, v.Secret, metav1.GetOptions{})
		if err != nil {
			return source{}, err
		}
		return source{secret.ObjectMeta, secret.Data}, nil
	}
	configMap, err := c.ConfigMaps.Get(ctx, v.ConfigMap, metav1.GetOptions{})
	if err != nil {
		return source{}, err
	}
	found := source{configMap.ObjectMeta, map[string][]byte{}}
	maps.Copy(found.data, configMap.BinaryData)
	for key, text := range configMap.Data {
		found.data[key] = []byte(text)
	}
	return found, nil
}

// value returns the JSON of a variable.
func (s source) value(v VariableSource) (json.RawMessage, error) {
	key := cmp.Or(v.Key, v.Name)
	text, found := s.data[key]
	switch isJSON := v.JSON || slices.Contains(strings.Fields(s.Annotations[AnnotationJSONKeys]), key); {
	case !found:
		return nil, lacks(v, "%s has no key %s", v, key)
	case !utf8.Valid(text):
		return nil, lacks(v, "the key %s of %s is not UTF-8 text: store it in base64", key, v)
	case !isJSON:
		return json.Marshal(string(text))
	case !json.Valid(text):
		return nil, lacks(v, "the key %s of %s is not JSON", key, v)
	}
	return text, nil
}

// withVariables returns s with a file for each of Variables and VariablesFrom. If some have no value, it
// has the others, and the error is a lackingError.
func (c Clients) withVariables(ctx context.Context, s Spec) (_ Spec, lacking error) {
	if len(s.Variables)+len(s.VariablesFrom) == 0 {
		return s, nil
	}
	files, read := map[string][]byte{}, map[string]source{}
	maps.Copy(files, s.Files)
	s.Files, s.Template.VarFiles = files, slices.Clone(s.Template.VarFiles)
	add := func(name, ext string, value json.RawMessage) {
		key, _ := json.Marshal(name) // cannot fail for a string
		file := runflag.VarFileName(name, ext)
		files[file], s.Template.VarFiles = fmt.Appendf(nil, "{%s:%s}", key, value), append(s.Template.VarFiles, file)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Variables)) {
		add(name, ".tfvars.json", s.Variables[name])
	}
	for i, v := range s.VariablesFrom {
		from, known := read[v.String()]
		var err error
		switch _, plain := s.Variables[v.Name]; {
		case plain || slices.ContainsFunc(s.VariablesFrom[:i], func(other VariableSource) bool { return other.Name == v.Name }):
			err = lacks(v, "it is given twice")
		case (v.Secret == "") == (v.ConfigMap == ""):
			err = lacks(v, "name either a Secret or a ConfigMap")
		case !known:
			if from, err = c.readSource(ctx, v); absent.Is(err) {
				err = lacks(v, "%s does not exist yet", v)
			}
		}
		var value json.RawMessage
		if err == nil {
			read[v.String()] = from
			value, err = from.value(v)
		}
		switch {
		case err == nil:
			add(v.Name, runflag.HiddenMark+".tfvars.json", value)
			s.salt = append(s.salt, string(from.UID))
		case errors.As(err, new(lackingError)):
			lacking = cmp.Or(lacking, err)
		default:
			return s, fmt.Errorf("variable %s: read %s: %w", v.Name, v, err)
		}
	}
	return s, lacking
}
