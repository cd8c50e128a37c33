package tfstate

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
)

// Document is a state of version 4 that can be changed. It keeps every field that it does not know.
type Document struct {
	fields    object
	resources []*resource
}

type resource struct {
	mode, address string
	fields        object
	instances     []object
}

type object map[string]json.RawMessage

func (o object) text(key string) (s string) {
	_ = json.Unmarshal(o[key], &s) // a missing field is empty
	return s
}

func encode[T bool | string | []string | uint64 | object | []object | []json.RawMessage](v T) json.RawMessage {
	data, _ := json.Marshal(v) // cannot fail for what was read as JSON
	return data
}

// Edit parses a state for changing it.
func Edit(data []byte) (*Document, error) {
	var (
		d         Document
		resources []object
	)
	err := json.Unmarshal(data, &d.fields)
	if err != nil || string(d.fields["version"]) != "4" || json.Unmarshal(d.fields["resources"], &resources) != nil {
		return nil, errors.New("not a state of version 4")
	}
	for _, fields := range resources {
		r := &resource{mode: fields.text("mode"), fields: fields}
		r.address = address.Resource(fields.text("module"), r.mode, fields.text("type"), fields.text("name"))
		if err := json.Unmarshal(fields["instances"], &r.instances); err != nil {
			return nil, fmt.Errorf("instances of %s: %w", r.address, err)
		}
		d.resources = append(d.resources, r)
	}
	return &d, nil
}

func (r *resource) addressOf(instance object) string {
	return address.Instance(r.address, instance["index_key"])
}

// providerOf returns the provider configuration of an instance, which has one of its own if the provider has for_each.
func (r *resource) providerOf(instance object) string {
	return cmp.Or(instance.text("provider"), r.fields.text("provider"))
}

// Remove removes the objects at these addresses from the state, except deposed ones.
func (d *Document) Remove(addresses map[string]bool) {
	for _, r := range d.resources {
		r.instances = slices.DeleteFunc(r.instances, func(i object) bool { return i["deposed"] == nil && addresses[r.addressOf(i)] })
	}
}

// RemoveNamesakes removes every other object, even a deposed one, that has the same provider configuration, kind and ID
// as an object at one of these addresses. The function kind returns one name for the types that manage the same objects.
func (d *Document) RemoveNamesakes(addresses map[string]bool, kind func(resourceType string) string) {
	if len(addresses) == 0 {
		return
	}
	nameOf := func(r *resource, i object) [3]string {
		var attributes object
		_ = json.Unmarshal(i["attributes"], &attributes) // the ID is then empty
		return [3]string{r.providerOf(i), r.mode + kind(r.fields.text("type")), attributes.text("id")}
	}
	isKept := func(r *resource, i object) bool { return i["deposed"] == nil && addresses[r.addressOf(i)] }
	taken := map[[3]string]bool{}
	for _, r := range d.resources {
		for _, i := range r.instances {
			if isKept(r, i) {
				taken[nameOf(r, i)] = true
			}
		}
	}
	for _, r := range d.resources {
		r.instances = slices.DeleteFunc(r.instances, func(i object) bool { return taken[nameOf(r, i)] && !isKept(r, i) })
	}
}

// Taint marks the objects at these addresses as a runtime does after a failed provisioner.
func (d *Document) Taint(addresses map[string]bool) {
	for at, i := range d.current() {
		if addresses[at] {
			i["status"] = encode(tainted)
		}
	}
}

// Untaint clears the tainted status of the objects at these addresses.
func (d *Document) Untaint(addresses map[string]bool) {
	for at, i := range d.current() {
		if addresses[at] {
			delete(i, "status")
		}
	}
}

// Refresh copies the objects at these addresses from the document refreshed, which is the same state after a refresh.
func (d *Document) Refresh(addresses map[string]bool, refreshed *Document) {
	fresh := refreshed.current()
	for at, i := range d.current() {
		if addresses[at] {
			maps.Copy(i, fresh[at])
		}
	}
}

// Set overwrites attributes of objects. attributes maps an object's address to the new values, each under a path such
// as access_config.0.mode.
func (d *Document) Set(attributes map[string]map[string]json.RawMessage) {
	for at, i := range d.current() {
		for path, value := range attributes[at] {
			i["attributes"] = withValue(i["attributes"], strings.Split(path, "."), value)
		}
	}
}

// MarkSensitive sets the sensitive_attributes of objects. paths maps an object's address to its sensitive paths, each
// in the state's JSON form.
func (d *Document) MarkSensitive(paths map[string][]string) {
	for at, i := range d.current() {
		if len(paths[at]) > 0 {
			i["sensitive_attributes"] = json.RawMessage("[" + strings.Join(paths[at], ",") + "]")
		}
	}
}

// withValue returns the JSON outer with value set at path. It changes nothing if the object or list that should contain
// the value is missing.
func withValue(outer json.RawMessage, path []string, value json.RawMessage) json.RawMessage {
	if len(path) == 0 {
		return value
	}
	var fields object
	if json.Unmarshal(outer, &fields) == nil && fields != nil {
		fields[path[0]] = withValue(fields[path[0]], path[1:], value)
		return encode(fields)
	}
	var list []json.RawMessage
	index, err := strconv.Atoi(path[0])
	if err != nil || json.Unmarshal(outer, &list) != nil || index >= len(list) {
		return outer
	}
	list[index] = withValue(list[index], path[1:], value)
	return encode(list)
}

// Depend sets the dependencies of objects. Its argument maps an object's address to the resources that the object
// depends on. Terraform orders a destroy by these dependencies if the configuration no longer declares the resources.
func (d *Document) Depend(on map[string][]string) {
	for _, r := range d.resources {
		for _, i := range r.instances {
			if resources := on[r.addressOf(i)]; len(resources) > 0 {
				i["dependencies"] = encode(resources)
			}
		}
	}
}

// After encodes the document as the state that follows base, with base's lineage and the next serial. So pushing the
// result is refused if the backend has meanwhile got a newer state than base. If base has no lineage, the result gets a
// new one.
func (d *Document) After(base File) File {
	resources := make([]object, len(d.resources))
	for i, r := range d.resources {
		r.fields["instances"] = encode(r.instances)
		resources[i] = r.fields
	}
	d.fields["resources"] = encode(resources)
	d.fields["serial"], d.fields["lineage"] = encode(base.Serial+1), encode(cmp.Or(base.Lineage, NewUUID()))
	next, _ := Parse(encode(d.fields))
	return next
}

// current returns the objects that are not deposed, by address.
func (d *Document) current() map[string]object {
	all := map[string]object{}
	for _, r := range d.resources {
		for _, i := range r.instances {
			if i["deposed"] == nil {
				all[r.addressOf(i)] = i
			}
		}
	}
	return all
}
