package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/plural"
)

// nextWrite describes what serial and lineage mean for the next write.
func (d *Document) nextWrite() []string {
	switch {
	case d.Lineage == "" && d.Encryption == nil:
		return []string{"it has no lineage, so it cannot be told from another state: take the lock, read it again and compare first"}
	case d.Lineage == "":
		return []string{"the envelope shows no serial and no lineage, so a write based on an outdated read goes unnoticed: take the lock and read it again first"}
	}
	return []string{
		fmt.Sprintf("it must have lineage %s: another lineage means another state, and is refused", d.Lineage),
		fmt.Sprintf("it must have a serial above %d: a lower one is based on an outdated read, and is refused", d.Serial),
		fmt.Sprintf("with serial %d again, the same bytes count as a repeated write, and different bytes are refused", d.Serial),
	}
}

// advice returns what to check before doing something with the state.
func (d *Document) advice() []Advice {
	if d.Encryption != nil {
		return d.encryptedAdvice()
	}
	return slices.Concat(d.pushAdvice(), d.moveAdvice(), d.removeAdvice(), d.keepAdvice())
}

func (d *Document) encryptedAdvice() []Advice {
	return []Advice{
		{Push, "compare serial and lineage with those of the state in the backend: nothing else can be checked without the key"},
		{Move, "use OpenTofu with the same encryption configuration: nothing else can read this state"},
		{Remove, "use OpenTofu with the same encryption configuration: nothing else can read this state"},
		{Keep, "a copy is useless without its key: keep the key or passphrase of every copy that you keep"},
	}
}

func (d *Document) pushAdvice() []Advice {
	text := "pull the current state, and compare: this one has no lineage to show whether it is the same state"
	if d.Lineage != "" {
		text = fmt.Sprintf("pull the current state: its lineage must be %s and its serial below %d, or the push is refused. "+
			"Do not use -force: it skips exactly this check", d.Lineage, d.Serial)
	}
	all := []Advice{{Push, text}}
	add := func(text string, names []string) {
		if len(names) > 0 {
			all = append(all, Advice{Push, fmt.Sprintf(text, some(names))})
		}
	}
	add("tainted, so the next apply replaces it: %s", d.instances(func(i Instance) bool { return i.Tainted }))
	add("deposed, so the next apply destroys the old object: %s", d.instances(func(i Instance) bool { return i.Deposed != "" }))
	add("a check has not passed: %s", d.openChecks())
	add("providers without a namespace, which need state replace-provider first: %s", d.legacyProviders())
	if d.ToolVersion != "" {
		all = append(all, Advice{Push, fmt.Sprintf("push with the program that wrote it%s, or a newer version of the same program",
			parenthesis(d.Runtime, d.ToolVersion))})
	}
	return all
}

// Current adapts the advice of d to a state that is the current one in its backend, and not a copy
// that may be pushed.
func (d *Document) Current() {
	text := "it is the current state: nothing has to be pushed. A changed copy of it must have " +
		"the same lineage and a higher serial"
	if d.Lineage != "" {
		text = fmt.Sprintf("it is the current state: nothing has to be pushed. A changed copy of it must have lineage %s "+
			"and a serial above %d", d.Lineage, d.Serial)
	}
	first := slices.IndexFunc(d.Advice, func(a Advice) bool { return a.Topic == Push })
	d.Advice[first].Text = text
}

func parenthesis(words ...string) string {
	return " (" + strings.TrimSpace(strings.Join(words, " ")) + ")"
}

func (d *Document) moveAdvice() []Advice {
	all := []Advice{{Move, "keep a copy of the state, then move, then plan: the plan must have no changes. A moved block in the configuration is safer"}}
	if keyed := d.instances(func(i Instance) bool { return strings.HasSuffix(i.Address, `"]`) }); len(keyed) > 0 {
		all = append(all, Advice{Move, "put addresses with a key into single quotes, or the shell removes their quotes: " + some(keyed)})
	}
	if needed := d.needed(); len(needed) > 0 {
		all = append(all, Advice{Move, "others depend on these, under their old address until the next apply: " + some(needed)})
	}
	return all
}

func (d *Document) removeAdvice() []Advice {
	all := []Advice{{Remove, "what you remove from the state is not destroyed: it continues to exist, but unmanaged. Note its ID first"}}
	if needed := d.needed(); len(needed) > 0 {
		all = append(all, Advice{Remove, "others depend on these, and would be destroyed in the wrong order without them: " + some(needed)})
	}
	return all
}

func (d *Document) keepAdvice() []Advice {
	text := "nothing in it is known to be sensitive, but it is not encrypted: treat copies like the credentials of its providers"
	if n := len(d.Sensitive); n > 0 {
		text = fmt.Sprintf("it contains %d sensitive %s in clear text: protect its copies, and delete them when done",
			n, plural.Of("value", n))
	}
	return []Advice{{Keep, text}}
}

// instances returns the addresses of the managed instances that satisfy the predicate.
func (d *Document) instances(is func(Instance) bool) []string {
	var all []string
	for _, r := range d.Resources {
		for _, i := range r.Instances {
			if r.Managed() && is(i) {
				all = append(all, i.Address)
			}
		}
	}
	return all
}

// needed returns the resources that others depend on, starting with those that have the most
// dependents.
func (d *Document) needed() []string {
	var resources []Resource
	for _, r := range d.Resources {
		if r.Managed() && len(r.NeededBy) > 0 {
			resources = append(resources, r)
		}
	}
	slices.SortStableFunc(resources, func(a, b Resource) int { return cmp.Compare(len(b.NeededBy), len(a.NeededBy)) })
	var all []string
	for _, r := range resources {
		all = append(all, fmt.Sprintf("%s (%d)", r.Address, len(r.NeededBy)))
	}
	return all
}

func (d *Document) openChecks() []string {
	var all []string
	for _, c := range d.Checks {
		if c.Status == "fail" || c.Status == "error" {
			all = append(all, c.Address+" ("+c.Status+")")
		}
	}
	return all
}

func (d *Document) legacyProviders() []string {
	var all []string
	for _, p := range d.Providers {
		if strings.Contains(p.Name, "/-/") {
			all = append(all, p.Name)
		}
	}
	return all
}

// shown is the maximum number of names in a sentence.
const shown = 5

// some returns the first names as text.
func some(names []string) string { return plural.Some(names, shown) }
