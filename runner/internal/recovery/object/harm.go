package object

import (
	"slices"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// StopsFor returns an argument that the next apply would update even after [Change.Mend], and whose update makes the
// provider stop the machine. It returns "" if there is none.
func (c Change) StopsFor() string {
	for _, name := range provider.StopsFor(c.Type) {
		isMadeAnew := c.Actions.Update() && c.Configured[name] && !c.isKnown(name)
		mayBeUpdated := c.Actions.Update() || c.IsSpared()
		if mayBeUpdated && (c.Alters(name) || isMadeAnew) && !c.isSettled(name) {
			return name
		}
	}
	return ""
}

// Emptied returns the paths of the imported values that the next apply would erase by an update, even after
// [Change.Mend].
func (c Change) Emptied() []string {
	if !c.Actions.Update() {
		return nil
	}
	return slices.DeleteFunc(c.emptied(), c.isSettled)
}

// emptied returns the outermost paths at which the import has a value, and the plan has none.
func (c Change) emptied() (paths []string) {
	for path := range c.Before {
		if c.After[path] == "" && c.Before.isSet(path) && c.isKnown(path) {
			paths = append(paths, c.After.outermostMissing(path))
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
