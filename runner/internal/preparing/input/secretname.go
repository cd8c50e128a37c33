package input

import (
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/redact"
)

var (
	// qualifiers look secret to [redact.SecretName], but often only describe an ordinary thing.
	qualifiers = strings.Fields(`private privatelink auth oauth authorized authorised authentication authorization
		cert certificate session bypass keycloak keyvault`)
	// ordinary things are no secrets, whichever qualifiers they have.
	ordinary = strings.Fields(`subnet subnetwork network vpc vnet cidr ip ipv4 ipv6 range zone port domain hostname
		region route group label version mode affinity timeout duration ttl count enabled`)
	// references leave it to the word before them: subnet_id is ordinary, and session_id is not.
	references = strings.Fields("id block list address addresses prefix prefixes suffix table tag")
	// After prepositions, the last word no longer says what the value is, as in auth_by_region.
	prepositions = strings.Fields("by per for of")
)

// secretName reports whether the name of a root's variable makes its value a secret. A reviewer has to see
// private_subnets and authorized_networks. Any name that is not known to be ordinary stays secret.
func secretName(name string) bool {
	if !redact.SecretVariable(name) {
		return false
	}
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return r == '_' || r == '-' })
	for _, word := range words {
		if redact.SecretName(word) && !slices.Contains(qualifiers, word) {
			return true
		}
		if slices.Contains(prepositions, word) {
			return true
		}
	}
	for _, word := range slices.Backward(words) {
		if !hasNoun(references, word) {
			return !hasNoun(ordinary, word)
		}
	}
	return true
}

func hasNoun(nouns []string, word string) bool {
	return slices.Contains(nouns, word) || slices.Contains(nouns, strings.TrimSuffix(word, "s"))
}

// noteMaskedByName finds the variables with a value that only their name hides. ofModules has the values that
// reach a sensitive variable of a called module.
func (r *Root) noteMaskedByName(ofModules []string) {
	masked := func(value string) bool {
		return !slices.Contains(ofModules, value) && r.console.Secrets.String(value) != value
	}
	for name := range r.Module.Variables {
		if r.sensitive(name) && !r.markedSensitive(name) && slices.ContainsFunc(r.leaves(name), masked) {
			r.maskedByName = append(r.maskedByName, name)
		}
	}
	slices.Sort(r.maskedByName)
	if len(r.maskedByName) > 0 {
		r.console.Info(r.MaskingNote())
	}
}

// MaskingNote names the variables that are masked for their name alone. It is empty if there are none.
func (r *Root) MaskingNote() string {
	if len(r.maskedByName) == 0 {
		return ""
	}
	return "these variables are masked because their names look secret, unless the root declares them with sensitive = false: " + strings.Join(r.maskedByName, ", ")
}
