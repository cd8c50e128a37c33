package object

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// takePlanned copies the known values of the planned create into the state of an imported Kubernetes object or Helm
// release, which were created in one request. Without those values, the next apply would update the object to add what
// the import has left out. That update would erase what controllers have added, run hooks and fire triggers.
//
// For a Kubernetes object, a refresh corrects the values that really differ, so nothing is copied in a run without a
// refresh. No refresh does that for a Helm release, which therefore needs [Origin.IsInstalled].
func (c *Change) takePlanned(from Origin) {
	create := from.Create
	wouldShowSecret := create.Marks == nil && len(create.sensitive) > 0
	isReadAgain := provider.IsTypedKubernetes(c.Type) && !from.SkipsRefresh
	if wouldShowSecret || !(isReadAgain || from.IsInstalled) {
		return
	}
	for name, value := range fieldsOf(member(create.raw, "after")) {
		if name != "status" && !strings.Contains(name, "_wo") && !slices.Contains(from.Dynamic, name) {
			c.takeKnown(name, value, create)
		}
		if from.IsInstalled {
			c.settle(name)
		}
	}
}

// takeKnown copies a planned value into the settings. If the value is partly unknown and is a single block, it copies
// the known parts. It skips a partly unknown list of several blocks, because the import may have read them in another
// order.
func (c *Change) takeKnown(path string, value json.RawMessage, create Change) {
	switch {
	case c.Settings[path] != nil:
	case !create.hasUnknown(path):
		c.Settings[path] = value
	case member(value, "1") == nil && !c.Before.hasAny(path+".1"):
		for name, inner := range fieldsOf(member(value, "0")) {
			c.takeKnown(path+".0."+name, inner, create)
		}
	}
}

func fieldsOf(value json.RawMessage) (fields map[string]json.RawMessage) {
	_ = json.Unmarshal(value, &fields) // anything but an object has none
	return fields
}
