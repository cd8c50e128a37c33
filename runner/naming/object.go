package naming

import (
	"fmt"
	"slices"
	"strings"
)

// Kind is the kind of an object that owns a state: one of [Kinds], or any other followed by its API
// group, as in "Workspace.example.com", in at most 63 characters.
type Kind string

// The kinds of the Cluster API provider.
const (
	Cluster     Kind = "TerraformCluster"
	Machine     Kind = "TerraformMachine"
	MachinePool Kind = "TerraformMachinePool"
)

// Kinds returns the kinds that need no API group.
func Kinds() []Kind { return []Kind{Cluster, Machine, MachinePool} }

// KindOf returns the Kind for an object's apiVersion and kind.
func KindOf(apiVersion, kind string) Kind {
	if slices.Contains(Kinds(), Kind(kind)) {
		return Kind(kind)
	}
	group, _, _ := strings.Cut(apiVersion, "/")
	return Kind(kind + "." + group)
}

// Short returns the abbreviation of the kind that is used in names: c, m, mp, or for a kind with a
// group its first letter and five characters of its hash. It is empty for an invalid kind.
func (k Kind) Short() string {
	switch k {
	case Cluster:
		return "c"
	case Machine:
		return "m"
	case MachinePool:
		return "mp"
	}
	name, group, _ := strings.Cut(string(k), ".")
	// The capital keeps kubectl's spelling, workspace.example.com, from naming another state.
	if name == "" || name[0] < 'A' || name[0] > 'Z' || !hasOnly(name, alnum) || !isDNSSubdomain(group) || len(k) > maxLabel {
		return ""
	}
	return strings.ToLower(name[:1]) + shortHash(string(k))[:5]
}

// ParseKind returns the kind named s, such as "TerraformMachine". If there is none, the error lists
// the known kinds.
func ParseKind(s string) (Kind, error) {
	if k := Kind(s); k.Short() != "" {
		return k, nil
	}
	return "", fmt.Errorf("kind %q is unknown: use one of %v, or Kind.group in at most 63 characters", s, Kinds())
}

// Object identifies the owner of a state. The manual calls it a stack.
// No Kubernetes object of this kind and name has to exist.
type Object struct {
	Kind      Kind
	Namespace string
	Name      string
	// Cluster is the name of the Cluster API cluster that the object belongs to. It is empty if the
	// object belongs to none.
	Cluster string
}

// String returns namespace/kind/name, the form used in errors and logs.
func (o Object) String() string {
	return o.Namespace + "/" + string(o.Kind) + "/" + o.Name
}

// Validate returns an error for the first invalid field: an unknown kind, a namespace that is not a
// DNS label, a name that is not a DNS subdomain, or a cluster that is not a label value.
//
// [Labels], [BackendConfig] and [JobName] call it. The other functions that take an object expect a
// valid one.
func (o Object) Validate() error {
	if _, err := ParseKind(string(o.Kind)); err != nil {
		return fmt.Errorf("object %s: %w", o, err)
	}
	if !isDNSLabel(o.Namespace) {
		return fmt.Errorf("object %s: namespace %q is not a DNS label: use at most 63 of a-z, 0-9 and inner hyphens", o, o.Namespace)
	}
	if !isDNSSubdomain(o.Name) {
		return fmt.Errorf("object %s: name %q is not a DNS subdomain: use at most 253 of a-z, 0-9, inner hyphens and dots", o, o.Name)
	}
	if _, err := LabelValue(o.Cluster); err != nil {
		return fmt.Errorf("object %s: cluster: %w", o, err)
	}
	return nil
}
