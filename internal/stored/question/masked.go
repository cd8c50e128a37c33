package question

import (
	"maps"
	"slices"
	"strings"
)

// placeholder is what the runner puts into a result in place of a secret, even inside an address. The journal and the
// approvals have the real address.
const placeholder = "(sensitive)"

// fits reports whether name, an address from a result in which secrets may be masked, can stand for address.
func fits(name, address string) bool {
	start, rest, isMasked := strings.Cut(name, placeholder)
	if !isMasked {
		return name == address
	}
	address, starts := strings.CutPrefix(address, start)
	if !starts {
		return false
	}
	parts := strings.Split(rest, placeholder)
	for _, part := range parts[:len(parts)-1] {
		var found bool
		if _, address, found = strings.Cut(address, part); !found {
			return false
		}
	}
	return strings.HasSuffix(address, parts[len(parts)-1])
}

// nameOf returns an address as the last run's error shows it, which may be with a secret masked. isShared is true if
// the masked name may stand for another address too.
func (f Facts) nameOf(address string) (name string, isShared bool) {
	if f.Error == nil {
		return address, false
	}
	var ofObjects, ofResources []string
	objects, _ := f.stoppedBy()
	for _, o := range objects {
		ofObjects = append(ofObjects, o.Address)
	}
	for _, r := range f.Error.Resources {
		ofResources = append(ofResources, r.Address)
	}
	names := slices.Concat(ofObjects, ofResources)
	i := slices.IndexFunc(names, func(name string) bool { return fits(name, address) })
	if i < 0 || slices.Contains(names, address) {
		return address, false
	}
	name = names[i]
	isRepeated := func(in []string) bool {
		return slices.Contains(in[slices.Index(in, name)+1:], name)
	}
	return name, len(f.addressesOf(name)) > 1 || isRepeated(ofObjects) || isRepeated(ofResources)
}

// addressesOf returns the real addresses that a masked one may stand for. For example, a.b["(sensitive)"] may be
// a.b["x"] or a.b["y"]. It considers only what a run can ask about: interrupted creates, updates and actions.
func (f Facts) addressesOf(name string) []string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(entriesOf(f.Journal))), maps.Keys(f.Approvals.CutOff))
	for _, a := range f.Approvals.Actions {
		all = append(all, a.Action)
	}
	all = slices.DeleteFunc(all, func(address string) bool { return !fits(name, address) })
	slices.Sort(all)
	return slices.Compact(all)
}
