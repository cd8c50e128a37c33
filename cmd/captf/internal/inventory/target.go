package inventory

import (
	"regexp"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/runner/naming"
)

// Target is a parsed command-line argument that names a stack.
type Target struct {
	// Kind is set if the argument names a kind that can be recognised without a look at the cluster. Only then can the
	// target be a stack that has no Secret or Lease yet.
	Kind naming.Kind
	// Resource is any other spelling of a kind, such as "workspaces", in lower case.
	Resource string
	Name     string
	// Suffix is set, and no other field, if the argument was the name of a state Secret or of a Lease.
	Suffix string
}

// resource matches kubectl's spellings of a kind, in lower case.
var resource = regexp.MustCompile(`^[a-z][a-z0-9]*(\.[a-z0-9-]+)*$`)

const kindAdvice = "write the stack's name alone, or its kind as Kind.group"

// ParseTarget reads KIND/NAME, NAME, or the name of a state Secret or a lock or run Lease.
func ParseTarget(arg string) (Target, error) {
	kind, name, found := strings.Cut(arg, "/")
	switch {
	case arg == "":
		return Target{}, cmdline.Usagef("the name of the stack is empty")
	case !found:
		if suffix, ok := suffixOf(arg); ok {
			return Target{Suffix: suffix}, nil
		}
		return Target{Name: arg}, nil
	case name == "" || strings.Contains(name, "/"):
		return Target{}, cmdline.Usagef("%q is not KIND/NAME", arg)
	}
	if k, ok := ParseKind(kind); ok {
		return Target{Kind: k, Name: name}, nil
	}
	if lower := strings.ToLower(kind); resource.MatchString(lower) {
		return Target{Resource: lower, Name: name}, nil
	}
	return Target{}, cmdline.Usagef("kind %q is unknown: %s", kind, kindAdvice)
}

// ParseKind returns the kind that text names without a look at the cluster: one of [naming.Kinds]
// by its name, plural or short name, or any other as Kind.group.
func ParseKind(text string) (naming.Kind, bool) {
	for _, k := range naming.Kinds() {
		name := strings.ToLower(string(k))
		if slices.Contains([]string{name, name + "s", k.Short(), preflight.KindName(k)}, strings.ToLower(text)) {
			return k, true
		}
	}
	k, err := naming.ParseKind(text)
	return k, err == nil
}

// apiVersion matches the version in kubectl's resource.version.group.
var apiVersion = regexp.MustCompile(`^v[0-9]+((alpha|beta)[0-9]+)?\.`)

// Spells reports whether kubectl would take text for the kind: its name or plural in any case,
// alone or followed by .group or .version.group. As for [naming.KindOf], the group of one of
// [naming.Kinds] does not matter.
func Spells(text string, k naming.Kind) bool {
	word, group, _ := strings.Cut(strings.ToLower(text), ".")
	name, own, _ := strings.Cut(strings.ToLower(string(k)), ".")
	return slices.Contains([]string{name, name + "s", name + "es", strings.TrimSuffix(name, "y") + "ies"}, word) &&
		(group == "" || own == "" || group == own || apiVersion.ReplaceAllString(group, "") == own)
}

// suffixOf extracts the suffix from the name of a state Secret, or of a lock or run Lease.
func suffixOf(name string) (string, bool) {
	base, _ := naming.CutPart(name)
	for _, prefix := range []string{naming.LockLease(""), naming.StateSecret("", 0), naming.RunLease("")} {
		if suffix, ok := strings.CutPrefix(base, prefix); ok && suffix != "" {
			return suffix, true
		}
	}
	return "", false
}

// Name returns the full name of a stack, such as tc/prod, as JSON output shows it. [ParseTarget] reads it back with its
// kind.
func Name(o naming.Object) string { return preflight.StackName(o) }

// PlainNames returns a function that gives the name by which a person knows one of these stacks. That is the name
// alone, with three exceptions that get KIND/NAME: a name that several kinds have, a name that looks like that of a
// Secret or a Lease, and the machines and machine pools of Cluster API.
func PlainNames(all []naming.Object) func(naming.Object) string {
	kinds := map[string][]naming.Kind{}
	for _, o := range all {
		key := o.Namespace + "/" + o.Name
		kinds[key] = append(kinds[key], o.Kind)
	}
	return func(o naming.Object) string {
		ambiguous := slices.ContainsFunc(kinds[o.Namespace+"/"+o.Name], func(k naming.Kind) bool { return k != o.Kind })
		_, looksLikeSecret := suffixOf(o.Name)
		if ambiguous || looksLikeSecret || o.Kind == naming.Machine || o.Kind == naming.MachinePool {
			return Name(o)
		}
		return o.Name
	}
}

// Objects returns the Object of each entry.
func Objects(entries []*Entry) (all []naming.Object) {
	for _, e := range entries {
		all = append(all, e.Object)
	}
	return all
}
