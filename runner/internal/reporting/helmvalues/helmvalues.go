// Package helmvalues finds the secrets that the helm provider repeats without their mark.
//
// A release's argument "values" is a list of YAML texts. If a secret is in one, the runtime marks that whole text as
// sensitive. The provider repeats the values in another layout, in attributes such as metadata.values, and nothing marks
// those. Nor does a plan say which value in the text is the secret, so each counts that is not known to be ordinary.
package helmvalues

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/text/redact"
)

const releaseType = "helm_release"

// computed has the attributes in which the provider repeats the values, or what a chart makes of them.
var computed = []string{"metadata", "manifest", "resources"}

// Secrets has the values of a plan's releases that may be secret.
type Secrets struct {
	// Rare has those that can be hidden in any text without harm: they are long, and nothing else in the plan has them.
	Rare []string

	all *redact.Redactor // nil if there are none
}

type set map[string]bool

// In finds the secrets in a plan, which may be nil. The function written returns the strings that the configuration
// itself has in the values of the release at an address.
func In(p *tfjson.Plan, written func(address string) []string) Secrets {
	if p == nil {
		return Secrets{}
	}
	suspect, ordinary := set{}, set{}
	for _, rc := range slices.Concat(p.ResourceChanges, p.ResourceDrift) {
		if rc != nil && rc.Type == releaseType && rc.Change != nil && classify(rc.Change, suspect, ordinary) {
			for _, text := range written(rc.Address) {
				ordinary.addDocument(text)
			}
		}
	}
	maps.DeleteFunc(suspect, func(value string, _ bool) bool { return ordinary[value] })
	if len(suspect) == 0 {
		return Secrets{}
	}
	s := Secrets{Rare: rare(suspect, ordinary, p), all: redact.New()}
	s.all.Add(slices.Collect(maps.Keys(suspect))...)
	return s
}

// classify adds the values of a release to the two sets, and reports whether one of its texts is sensitive.
func classify(c *tfjson.Change, suspect, ordinary set) (isSensitive bool) {
	masks := []any{member(c.BeforeSensitive, "values"), member(c.AfterSensitive, "values")}
	isSensitive = slices.ContainsFunc(masks, marksAny)
	for _, side := range []any{c.Before, c.After} {
		texts, _ := member(side, "values").([]any)
		for i, text := range texts {
			marksText := func(mask any) bool {
				list, _ := mask.([]any)
				return mask == true || i < len(list) && list[i] == true
			}
			if slices.ContainsFunc(masks, marksText) {
				eachText(text, suspect.addDocument)
			} else {
				eachText(text, ordinary.addDocument)
			}
		}
		for _, name := range []string{"name", "namespace", "chart", "version", "repository", "set", "set_list"} {
			if !marksAny(member(c.BeforeSensitive, name)) && !marksAny(member(c.AfterSensitive, name)) {
				ordinary.add(member(side, name))
			}
		}
	}
	if isSensitive { // an imported release has its old values only here
		eachText(member(member(c.Before, "metadata"), "values"), suspect.addDocument)
	}
	return isSensitive
}

// member returns an attribute of an object. Version 2 of the provider has its metadata in a list of one object.
func member(object any, name string) any {
	if list, _ := object.([]any); len(list) == 1 {
		object = list[0]
	}
	members, _ := object.(map[string]any)
	return members[name]
}

// marksAny reports whether a mask of sensitive values has a mark.
func marksAny(mask any) bool {
	switch mask := mask.(type) {
	case []any:
		return slices.ContainsFunc(mask, marksAny)
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(mask)), marksAny)
	}
	return mask == true
}

// addDocument adds the values in a text in YAML or JSON, or else the text itself.
func (s set) addDocument(text string) {
	var document any
	exactNumbers := func(d *json.Decoder) *json.Decoder { d.UseNumber(); return d }
	if yaml.Unmarshal([]byte(text), &document, exactNumbers) != nil || !isCollection(document) {
		s[text] = true
		return
	}
	s.add(document)
}

func isCollection(value any) bool {
	switch value.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}

// add adds the strings and numbers in a value. A diff takes a string apart if that is JSON, so its parts count too.
func (s set) add(value any) {
	eachText(value, func(text string) {
		isNew, start := !s[text], strings.TrimSpace(text)
		s[text] = true
		if isNew && (strings.HasPrefix(start, "{") || strings.HasPrefix(start, "[")) && json.Valid([]byte(text)) {
			s.addDocument(text)
		}
	})
}

func eachText(value any, visit func(string)) {
	switch value := value.(type) {
	case string:
		visit(value)
	case json.Number:
		visit(value.String())
	case []any:
		for _, element := range value {
			eachText(element, visit)
		}
	case map[string]any:
		for _, element := range value {
			eachText(element, visit)
		}
	}
}

// minRare is the length in bytes below which a value is too likely to be a common word.
const minRare = 8

// rare returns the long values that are no output, and not even a part of an ordinary value or of another resource.
func rare(values, ordinary set, p *tfjson.Plan) []string {
	left, lengths := set{}, map[string][]int{} // the lengths of the values, by their first bytes
	for value := range values {
		if len(value) >= minRare {
			left[value] = true
			if head := value[:minRare]; !slices.Contains(lengths[head], len(value)) {
				lengths[head] = append(lengths[head], len(value))
			}
		}
	}
	strike := func(text string) {
		for ; len(text) >= minRare; text = text[1:] {
			for _, length := range lengths[text[:minRare]] {
				delete(left, text[:min(length, len(text))])
			}
		}
	}
	for text := range ordinary {
		strike(text)
	}
	for _, rc := range p.ResourceChanges {
		if rc != nil && rc.Type != releaseType && rc.Change != nil {
			strike(rc.Address)
			eachPlain(rc.Change.Before, rc.Change.BeforeSensitive, strike)
			eachPlain(rc.Change.After, rc.Change.AfterSensitive, strike)
		}
	}
	for _, c := range p.OutputChanges {
		if c == nil {
			continue
		}
		// A longer text may be a copy of the release's metadata.
		if text, isText := c.After.(string); isText && c.AfterSensitive != true {
			delete(left, text)
		}
	}
	return slices.Sorted(maps.Keys(left))
}

// eachPlain visits the names and the texts in a value that its mask does not mark.
func eachPlain(value, mask any, visit func(string)) {
	switch object, isObject := value.(map[string]any); {
	case isObject && mask != true:
		for name, element := range object {
			visit(name)
			eachPlain(element, member(mask, name), visit)
		}
	case !marksAny(mask):
		eachText(value, visit)
	}
}

// Hide replaces the secrets within the releases of a diff. Elsewhere the same words stay readable.
func (s Secrets) Hide(diff string) string {
	if s.all == nil {
		return diff
	}
	var out strings.Builder
	inRelease, inComputed := false, false
	for line := range strings.Lines(diff) {
		// A resource starts and ends in the fifth column, and its attributes start in the ninth.
		content := strings.TrimLeft(line, " +-~/<=.")
		switch indent := len(line) - len(content); {
		case indent <= 4 && strings.TrimSpace(content) != "":
			inRelease, inComputed = strings.HasPrefix(content, `resource "`+releaseType+`" `), false
		case inRelease && indent == 8:
			name, _, _ := strings.Cut(content, " ")
			inComputed = slices.Contains(computed, name)
		}
		if inComputed {
			line = s.all.String(line)
		}
		out.WriteString(line)
	}
	return out.String()
}
