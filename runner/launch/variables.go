package launch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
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
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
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

// hiddenExt ends the name of the file of a [VariableSource]. By that a [Record], which keeps the name,
// knows that the runner has to hide the value.
const hiddenExt = ".hidden.tfvars.json"

// lack says why a variable has no value. It never quotes one.
type lack struct {
	variable string
	why      error
}

func (l lack) Error() string { return fmt.Sprintf("variable %s: %v", l.variable, l.why) }

// awaiting is the decision while a variable has no value.
func awaiting(lacking error) Decision {
	return Decision{Action: Wait, Reason: ReasonNoVariables, Message: lacking.Error(), After: leaseAfter}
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

// valueOf returns the JSON of a variable. read has the sources that were read before.
func (c Clients) valueOf(ctx context.Context, v VariableSource, read map[string]source) (json.RawMessage, error) {
	if (v.Secret == "") == (v.ConfigMap == "") {
		return nil, errors.New("name either a Secret or a ConfigMap")
	}
	if from, known := read[v.String()]; known {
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

// salt returns a [Spec.salt] that outlives the sources and the object.
func (c Clients) salt(ctx context.Context, t Template) ([]string, error) {
	name := t.Defaulted().PlanKey
	key, err := c.planKey(ctx, name)
	if err == nil && len(key) == 0 {
		err = fmt.Errorf("the plan key %s has no key %s", name, keyFile)
	}
	return []string{hex.EncodeToString(key)}, err
}

// withVariables returns s with a file for each of Variables and VariablesFrom that has a value. No
// source makes it fail, since that would also stop a booking or a deletion.
func (c Clients) withVariables(ctx context.Context, s Spec) Spec {
	if len(s.Variables)+len(s.VariablesFrom) == 0 {
		return s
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
	var unsalted error
	if len(s.VariablesFrom) > 0 {
		s.salt, unsalted = c.salt(ctx, s.Template)
	}
	for i, v := range s.VariablesFrom {
		value, err := c.valueOf(ctx, v, read)
		_, plain := s.Variables[v.Name]
		if plain || slices.ContainsFunc(s.VariablesFrom[:i], func(other VariableSource) bool { return other.Name == v.Name }) {
			err = errors.New("it is given twice")
		}
		if why := cmp.Or(err, unsalted); why != nil {
			s.lacking = append(s.lacking, lack{v.Name, why})
			continue
		}
		add(v.Name, hiddenExt, value)
		if v.Secret != "" {
			s.secrets = append(s.secrets, value)
		}
	}
	return s
}

// missedVariable returns a variable that has no value although the Job of a deletion would take today's.
// Its default might name another account, in which a destroy finds nothing, or the wrong things.
func (p *pass) missedVariable(ctx context.Context) (lacking, err error) {
	o := p.seen
	if len(p.lacking) == 0 || o.Desired.Op == naming.Restore || o.State.empty() && !o.State.Journaled {
		return nil, nil
	}
	// Without the variable, the inputs hash cannot show whether a killed apply had today's inputs.
	failed := o.lastFailure()
	if !o.usesApplied() || o.State.Searchable || failed != nil && failed.Outcome.Reason == string(result.ReasonRecovery) {
		return p.lacking[0], nil
	}
	last, err := p.lastApplied(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range p.lacking {
		if last == nil || slices.Contains(last.Omitted, l.variable) {
			return l, nil
		}
	}
	return nil, nil
}

// minSecret is the length from which the runner hides a value, too.
const minSecret = 4

// reveals reports whether the JSON of an output contains a string or a number that is in secret.
func reveals(output, secret json.RawMessage) bool {
	var list []json.RawMessage
	var members map[string]json.RawMessage
	if json.Unmarshal(secret, &list) == nil || json.Unmarshal(secret, &members) == nil {
		return slices.ContainsFunc(slices.AppendSeq(list, maps.Values(members)), func(part json.RawMessage) bool { return reveals(output, part) })
	}
	var text string
	if json.Unmarshal(secret, &text) != nil {
		if json.Unmarshal(secret, new(bool)) == nil {
			return false
		}
		text = string(secret)
	}
	text = strings.TrimSpace(text)  // a module often trims the newline of a file
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return utf8.RuneCountInString(text) >= minSecret && bytes.Contains(output, quoted[1:len(quoted)-1])
}
