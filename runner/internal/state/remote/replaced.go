package remote

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/redact"
)

// gap stands for a secret in a text.
const gap = "\x00"

// replacedBy returns the values that the plan replaces by one of the secrets. A refresh or a failed apply saves a data
// source's new values, while the resources still have the old ones. An old secret can then be recognised only by its
// position.
func replacedBy(secrets []string, p *tfjson.Plan) (old []string) {
	var pairs []string
	for _, secret := range slices.SortedFunc(slices.Values(secrets), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		if len(secret) >= redact.MinLength {
			pairs = append(pairs, secret, gap, inJSON(secret), gap)
		}
	}
	if pairs == nil {
		return nil
	}
	toGaps := strings.NewReplacer(pairs...)
	changes := slices.Collect(maps.Values(p.OutputChanges))
	for _, rc := range p.ResourceChanges {
		if rc != nil {
			changes = append(changes, rc.Change)
		}
	}
	for _, c := range changes {
		if c == nil {
			continue
		}
		var found []string
		eachChanged(c.Before, c.After, func(before, after string) { found = append(found, inGaps(before, toGaps.Replace(after))...) })
		if found != nil { // a value that is still there afterwards has only moved, as in a list with a new element
			after, _ := json.Marshal(c.After) // cannot fail for what was read as JSON
			old = append(old, slices.DeleteFunc(found, func(value string) bool { return strings.Contains(string(after), `"`+inJSON(value)+`"`) })...)
		}
	}
	return old
}

// inJSON returns a text as jsonencode writes it between the quotes.
func inJSON(text string) string {
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return string(quoted[1 : len(quoted)-1])
}

// eachChanged visits the strings that differ at the same path of two values.
func eachChanged(before, after any, visit func(before, after string)) {
	switch before := before.(type) {
	case string:
		if after, isString := after.(string); isString && after != before {
			visit(before, after)
		}
	case []any:
		after, _ := after.([]any)
		for i := range min(len(before), len(after)) {
			eachChanged(before[i], after[i], visit)
		}
	case map[string]any:
		after, _ := after.(map[string]any)
		for key := range before {
			eachChanged(before[key], after[key], visit)
		}
	}
}

// How many bytes before and after a gap show its position, if the rest of the text has changed too.
const leadLength, trailLength = 12, 3

// inGaps returns what a text has where the pattern has its gaps.
func inGaps(text, pattern string) (values []string) {
	parts := strings.Split(pattern, gap)
	for i, trail := range parts[1:] {
		lead := parts[i]
		rest, isFound := strings.CutPrefix(text, lead)
		if !isFound {
			_, rest, isFound = strings.Cut(text, lead[max(0, len(lead)-leadLength):])
		}
		if !isFound {
			continue
		}
		end := len(rest)
		if trail != "" {
			end = strings.Index(rest, trail[:min(len(trail), trailLength)])
		}
		if end >= 0 {
			value := rest[:end]
			var decoded string // a diff shows JSON decoded, so that is the form to mask
			_ = json.Unmarshal([]byte(`"`+value+`"`), &decoded)
			values, text = append(values, cmp.Or(decoded, value)), rest[end:]
		}
	}
	return values
}
