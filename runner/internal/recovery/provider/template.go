package provider

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// template is the form of an import ID, such as {role=RoleName}/{policy_arn}.
//
//	{a}      the attribute a, which a call has in a field of the same name
//	{a=F}    the same, where the field is called F
//	{a=plan} the planned argument a, which a call has in another form
//	{a|b}    the first of these attributes that is set
//	{~a}     only the name at the end of a, if a is an ARN or a link of Google
//	[-{a}]   text that is left out if a is not set
type template string

var (
	placeholder = lazyregexp.New(`\{[^}]*\}`)
	optional    = lazyregexp.New(`\[[^]]*\]`)
)

const fromPlan = "plan"

// part is one attribute of a template.
type part struct {
	attribute, field string
	short            bool
}

func alternatives(placeholder string) (all []part) {
	for text := range strings.SplitSeq(strings.Trim(placeholder, "{}"), "|") {
		var p part
		text, p.short = strings.CutPrefix(text, "~")
		p.attribute, p.field, _ = strings.Cut(text, "=")
		if p.field == "" {
			p.field = p.attribute
		}
		all = append(all, p)
	}
	return all
}

func (t template) parts() (all []part) {
	for _, text := range placeholder().FindAllString(string(t), -1) {
		all = append(all, alternatives(text)...)
	}
	return all
}

// unset returns the template's optional attributes, which are those in square brackets, that have no value in the given
// attributes.
func (t template) unset(a Attributes) (attributes []string) {
	for _, p := range template(strings.Join(optional().FindAllString(string(t), -1), "")).parts() {
		if a[p.attribute] == "" {
			attributes = append(attributes, p.attribute)
		}
	}
	return attributes
}

// fill returns the ID, or "" if it needs an attribute that is not set.
func (t template) fill(a, planned Attributes) string {
	needed := optional().ReplaceAllStringFunc(string(t), func(text string) string {
		if len(template(text).unset(a)) > 0 {
			return ""
		}
		return strings.Trim(text, "[]")
	})
	complete := true
	id := placeholder().ReplaceAllStringFunc(needed, func(text string) string {
		for _, p := range alternatives(text) {
			if value := p.of(a, planned); value != "" {
				return value
			}
		}
		complete = false
		return ""
	})
	if !complete {
		return ""
	}
	return id
}

func (p part) of(a, planned Attributes) string {
	value := a[p.attribute]
	switch {
	case p.field == fromPlan:
		return planned[p.attribute]
	case p.short && (strings.HasPrefix(value, "arn:") || projectLink().MatchString(value)):
		return value[strings.LastIndexAny(value, "/:")+1:]
	}
	return value
}
