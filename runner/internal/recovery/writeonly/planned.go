package writeonly

import (
	"maps"
	"strconv"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/effect"
)

// Planned returns the resources to which a plan sends write-only arguments.
func Planned(p *tfjson.Plan) (addresses []string) {
	for _, rc := range p.ResourceChanges {
		if rc != nil && rc.Change != nil && sends(rc.Change) {
			addresses = append(addresses, rc.Address)
		}
	}
	return addresses
}

func sends(c *tfjson.Change) bool {
	does := effect.Of(c.Actions...)
	if !does.Writes() {
		return false
	}
	before := map[string]any{}
	if !does.Creates {
		addVersions(before, "", c.Before)
	}
	after := map[string]any{}
	addVersions(after, "", c.After)
	addVersions(after, "", c.AfterUnknown)
	return len(after) > 0 && !maps.Equal(before, after)
}

// addVersions collects the attributes such as password_wo_version that are set in a decoded JSON value, by their paths.
func addVersions(versions map[string]any, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			addVersions(versions, path+"."+name, inner)
		}
	case []any:
		for i, inner := range value {
			addVersions(versions, path+"."+strconv.Itoa(i), inner)
		}
	default:
		if value != nil && value != false && version().MatchString(path) {
			versions[path] = value
		}
	}
}
