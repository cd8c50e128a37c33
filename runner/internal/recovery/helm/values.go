package helm

import (
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// table is a level of a release's values, which have no schema.
type table = map[string]any

var (
	decisive = lazyregexp.New(`^(values|set|take_ownership)`)
	// nameStep matches a key or an index in a name such as hosts[0].example\.com.
	nameStep = lazyregexp.New(`(\\.|[^.[\\])+|\[\d{1,3}\]`)
	escape   = lazyregexp.New(`\\(.)`)
	scalar   = lazyregexp.New(`^(true|false|null|0|-?[1-9]\d{0,17})$`)
)

// hasValues reports whether a release has exactly the values that a create would give it. It understands only the
// common forms of Helm's --set syntax. With any other form the values do not match, so it returns false.
func hasValues(release object.Attributes, create object.Change) bool {
	if slices.ContainsFunc(create.Unknown, decisive().MatchString) || provider.HidesValues(provider.HelmType, create.After) {
		return false
	}
	planned := table{}
	for _, document := range create.After.Elements("values") {
		var more table
		if yaml.Unmarshal([]byte(document[""]), &more) != nil {
			return false
		}
		merge(planned, more)
	}
	for _, argument := range []string{"set", "set_list", "set_sensitive"} {
		for _, setting := range create.After.Elements(argument) {
			value := typed(setting["value"], setting["type"])
			if argument == "set_list" {
				var list []any
				for _, item := range setting.Elements("value") {
					list = append(list, typed(item[""], ""))
				}
				value = list
			}
			put(planned, nameStep().FindAllString(setting["name"], -1), value)
		}
	}
	var stored table
	err := json.Unmarshal([]byte(provider.HelmValues(release)), &stored)
	return err == nil && (len(stored)+len(planned) == 0 || reflect.DeepEqual(stored, planned))
}

func merge(into, more table) {
	for key, value := range more {
		old, wasTable := into[key].(table)
		if inner, isTable := value.(table); wasTable && isTable {
			merge(old, inner)
		} else {
			into[key] = value
		}
	}
}

// typed converts the text of a `set` entry to the value that Helm makes of it. kind is the entry's argument "type".
func typed(text, kind string) (value any) {
	switch {
	case kind == "literal":
		return text
	case kind == "string" || !scalar().MatchString(text):
		return escape().ReplaceAllString(text, "$1")
	}
	_ = json.Unmarshal([]byte(text), &value) // the pattern matches only JSON
	return value
}

// put sets a value inside outer, at the path of keys and indexes in steps, and returns the updated outer.
func put(outer any, steps []string, value any) any {
	if len(steps) == 0 {
		return value
	}
	if strings.HasPrefix(steps[0], "[") {
		i, _ := strconv.Atoi(strings.Trim(steps[0], "[]")) // the pattern matches only digits
		list, _ := outer.([]any)
		list = append(list, make([]any, max(0, i+1-len(list)))...)
		list[i] = put(list[i], steps[1:], value)
		return list
	}
	fields, isTable := outer.(table)
	if !isTable {
		fields = table{}
	}
	key := escape().ReplaceAllString(steps[0], "$1")
	fields[key] = put(fields[key], steps[1:], value)
	return fields
}
