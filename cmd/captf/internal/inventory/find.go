package inventory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// NoMatch is the error for a command-line argument that names no stack in the namespace.
type NoMatch struct{ error }

func (e NoMatch) Unwrap() error { return e.error }

// Find returns the object that t refers to, without its cluster. A target without a kind must fit
// exactly one object of the namespace.
func (n Namespace) Find(ctx context.Context, t Target) (naming.Object, error) {
	if t.Kind != "" {
		o := naming.Object{Kind: t.Kind, Namespace: n.Name, Name: t.Name}
		if err := o.Validate(); err != nil {
			return naming.Object{}, cmdline.Usage(err)
		}
		return o, nil
	}
	all, err := n.List(ctx)
	if err != nil {
		return naming.Object{}, fmt.Errorf("find %q: %w", t.Name+t.Suffix, err)
	}
	choose := n.byName
	if t.Suffix != "" {
		choose = n.bySuffix
	}
	o, err := choose(all, t)
	if errors.As(err, new(NoMatch)) {
		if missing := n.Exists(ctx); missing != nil {
			return o, missing
		}
	}
	return o, err
}

// FindOrNew is [Namespace.Find] for a command that may create a stack. A name without a kind that matches no existing
// stack then means a new stack of the default kind, and isNew is true.
func (n Namespace) FindOrNew(ctx context.Context, t Target) (o naming.Object, isNew bool, err error) {
	o, err = n.Find(ctx, t)
	if isNew = errors.As(err, new(NoMatch)) && t == (Target{Name: t.Name}); isNew {
		o, err = n.Find(ctx, Target{Kind: naming.Cluster, Name: t.Name})
	}
	return o, isNew, err
}

// byName picks the only stack that has the target's name, and also its kind if the target has one. It compares the
// suffixes that are derived from the names, because a long name does not fit into a label.
func (n Namespace) byName(all []*Entry, t Target) (naming.Object, error) {
	ofKind := func(e *Entry) bool { return t.Resource == "" || Spells(t.Resource, e.Object.Kind) }
	if t.Resource != "" && !slices.ContainsFunc(all, ofKind) {
		return naming.Object{}, NoMatch{cmdline.Usagef("kind %q is unknown in namespace %s: %s", t.Resource, n.Name, kindAdvice)}
	}
	var found naming.Object
	var names []string
	for _, e := range all {
		if o := (naming.Object{Kind: e.Object.Kind, Namespace: n.Name, Name: t.Name}); ofKind(e) && e.belongsTo(o) {
			found, names = o, append(names, Name(o))
		}
	}
	switch len(names) {
	case 0:
		what := "a stack"
		if t.Resource != "" {
			what += " of kind " + t.Resource
		}
		return naming.Object{}, NoMatch{fmt.Errorf("namespace %s has nothing for %s named %q: %s state ls lists what exists",
			n.Name, what, t.Name, n.Captf)}
	case 1:
		return found, nil
	}
	return naming.Object{}, cmdline.Usagef("%q is ambiguous in namespace %s: write one of %s", t.Name, n.Name, strings.Join(names, ", "))
}

// bySuffix returns the stack whose Secrets and Leases have the target's suffix in their names. It takes the stack's
// kind and name from their labels.
func (n Namespace) bySuffix(all []*Entry, t Target) (naming.Object, error) {
	i := slices.IndexFunc(all, func(e *Entry) bool { return e.Suffix == t.Suffix })
	if i < 0 {
		return naming.Object{}, NoMatch{fmt.Errorf("no stack in namespace %s has the suffix %s: write the stack's name, or give -n", n.Name, t.Suffix)}
	}
	o := all[i].Object
	if !all[i].Exact() {
		return naming.Object{}, Misplaced{Suffix: t.Suffix, Labelled: o}
	}
	o.Cluster = ""
	return o, nil
}

// Exists returns an error if the namespace does not exist. A list request does not show that, because it just returns
// no items. Exists returns nil if the user may not read namespaces, as is usual for users who only have permissions in
// one.
func (n Namespace) Exists(ctx context.Context) error {
	_, err := n.Client.CoreV1().Namespaces().Get(ctx, n.Name, metav1.GetOptions{})
	if absent.Is(err) {
		return fmt.Errorf("namespace %s does not exist: give -n, or --context for another cluster", n.Name)
	}
	return nil
}
