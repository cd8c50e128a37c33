package object

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// takePlanned gives the known values of its create to an object that was made in one request. An update for what the
// import has left out would erase what controllers have added, run hooks and fire triggers. A refresh corrects what
// really differs, except in a Helm release.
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

// takeKnown takes a planned value, or the known parts of a single block. Several blocks may be read in another order.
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
