package object

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

var blockIndex = lazyregexp.New(`\.(0|[1-9]\d?)\.`)

// Unconfirmed returns the path of a value of the create c that an imported Kubernetes object lacks, or that
// cannot be compared. It returns "" if there is none. What the object has in addition does not count.
//
// The values come from the create, because the plan of an import takes all that is in ignore_changes from the object.
func (c Change) Unconfirmed(imported Change) string {
	for _, path := range slices.Sorted(slices.Values(c.Unknown)) {
		// Within a block, only the import shows which values the root leaves to the server.
		isConfigured := c.Configured[argument(path)] && !blockIndex().MatchString(path)
		if provider.ImportReads(c.Type, path) && (isConfigured || !imported.isKnown(path)) {
			return c.public(path)
		}
	}
	return c.Unmet(imported)
}

// Unmet is like [Change.Unconfirmed], but passes over the values that the plan does not know yet.
func (c Change) Unmet(imported Change) string {
	wanted := maps.Clone(c.After)
	maps.DeleteFunc(wanted, func(path, value string) bool {
		isRespelt := imported.After[path] == imported.Before[path] && meansSame(value, imported.Before[path])
		return isRespelt || !provider.ImportReads(c.Type, path)
	})
	for _, path := range provider.NeverReturned(c.Type) {
		wanted.remove(path)
	}
	path, _ := imported.Before.lacks(wanted)
	return c.public(path)
}

// public shortens a path that leads into a sensitive value, so that it can be printed. The map keys inside that value
// may be secret too.
func (c Change) public(path string) string {
	for _, outer := range c.sensitive {
		if within(path, outer) {
			return outer
		}
	}
	return path
}

// Overwritten returns an argument to which the plan gives another value than its import has read, or "".
func (c Change) Overwritten() string {
	for _, path := range slices.Sorted(maps.Keys(c.After)) {
		isMadeUp := c.isSettled(path) || (c.Settings[path] != nil && !c.Configured[path])
		if read := c.Before[path]; read != "" && read != c.After[path] && !isMadeUp {
			return argument(path)
		}
	}
	return ""
}

// MaySet reports whether the plan has a value for an argument, even an unknown one.
func (c Change) MaySet(name string) bool { return c.After.hasAny(name) || c.hasUnknown(name) }

// meansSame reports whether the value that was read is only the API server's spelling of the planned value, such as
// 500m for 0.5, or nothing for false or 0. It is false for identical strings.
func meansSame(planned, read string) bool {
	if read == "" {
		return planned == "false" || planned == "0"
	}
	a, errPlanned := resource.ParseQuantity(planned)
	b, errRead := resource.ParseQuantity(read)
	return planned != read && errPlanned == nil && errRead == nil && a.Cmp(b) == 0
}

// lacks returns the path of a wanted value or block that the attributes do not have. A block may be anywhere in its
// list.
func (a Attributes) lacks(wanted Attributes) (path string, lacks bool) {
	lists := map[string]bool{}
	for _, path := range slices.Sorted(maps.Keys(wanted)) {
		if index := blockIndex().FindStringIndex(path); index != nil {
			lists[path[:index[0]]] = true
		} else if a[path] != wanted[path] {
			return path, true
		}
	}
	for _, list := range slices.Sorted(maps.Keys(lists)) {
		blocks := a.Elements(list)
		for _, block := range wanted.Elements(list) {
			if !slices.ContainsFunc(blocks, func(b Attributes) bool { _, lacks := b.lacks(block); return !lacks }) {
				if len(blocks) == 1 && len(wanted.Elements(list)) == 1 {
					inner, _ := blocks[0].lacks(block)
					list += ".0." + inner
				}
				return list, true
			}
		}
	}
	return "", false
}
