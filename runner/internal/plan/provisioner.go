package plan

import (
	"bytes"
	"encoding/json"
	"fmt"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
)

// provisionersOf returns the provisioners in the plan's configuration by the address of their
// resource, without instance keys. They are part of the hash because they run commands when a
// resource is created or destroyed, and are not visible in any value of the resource.
func provisionersOf(c *tfjson.Config) (map[string]any, error) {
	all := make(map[string]any)
	if c == nil {
		return all, nil
	}
	return all, addProvisioners(all, "", c.RootModule)
}

func addProvisioners(all map[string]any, path string, m *tfjson.ConfigModule) error {
	if m == nil {
		return nil
	}
	for _, r := range m.Resources {
		if r == nil || len(r.Provisioners) == 0 {
			continue
		}
		v, err := generic(r.Provisioners)
		if err != nil {
			return fmt.Errorf("provisioners of %s%s: %w", path, r.Address, err)
		}
		all[path+r.Address] = v
	}
	for name, call := range m.ModuleCalls {
		if call == nil {
			continue
		}
		if err := addProvisioners(all, path+"module."+name+".", call.Module); err != nil {
			return err
		}
	}
	return nil
}

// generic converts v to the tree of its JSON.
func generic(v any) (any, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.UseNumber()
	var tree any
	err = dec.Decode(&tree)
	return tree, err
}

// configAddress returns the address of rc's resource in the configuration: module path, type and
// name, without instance keys.
func configAddress(rc *tfjson.ResourceChange) string {
	resource := rc.Type + "." + rc.Name
	if rc.ModuleAddress == "" {
		return resource
	}
	return address.WithoutKeys(rc.ModuleAddress) + "." + resource
}
