package planhash

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
)

// Footprint says which resources a plan touches. That decides which inputs its hash covers.
type Footprint struct {
	// Changed has the addresses of the instances that the apply changes, moves, imports or reads.
	Changed map[string]bool `json:"changed"`
	// Provisioned has the resources whose provisioners may run, without instance keys.
	Provisioned []string `json:"provisioned"`
	// Written has the files that the apply itself writes or deletes, as digests of their names in [Lasting.Inputs].
	Written map[string]bool `json:"written,omitempty"`
}

// FootprintOf returns the footprint of a plan.
func (r Run) FootprintOf(p *tfjson.Plan) Footprint {
	f := Footprint{Changed: map[string]bool{}, Written: map[string]bool{}, Provisioned: slices.Compact(createdOrDeleted(p))}
	for _, rc := range p.ResourceChanges {
		if rc == nil || rc.Change == nil || !HasEffect(rc) {
			continue
		}
		f.Changed[rc.Address] = true
		if WritesFile(rc.Address) {
			f.Written[r.sign(r.fileInput(rc.Change.Before))] = true
			f.Written[r.sign(r.fileInput(rc.Change.After))] = true
		}
	}
	return f
}

// DefersReads reports whether the apply reads a data source.
func (f Footprint) DefersReads() bool {
	for at := range f.Changed {
		if strings.HasPrefix(address.InModule(at), "data.") {
			return true
		}
	}
	return false
}

// WritesFile reports whether the object of a resource is a file on the runner's machine.
func WritesFile(at string) bool {
	resource := address.InModule(at)
	return strings.HasPrefix(resource, "local_file.") || strings.HasPrefix(resource, "local_sensitive_file.")
}

// fileInput returns the name under which the file of a local_file or local_sensitive_file would appear in
// [Lasting.Inputs].
func (r Run) fileInput(object any) string {
	attributes, _ := object.(map[string]any)
	path, _ := attributes["filename"].(string)
	if filepath.IsAbs(path) {
		path, _ = filepath.Rel(r.Dir.Root, path) // both are absolute
	}
	return "file " + filepath.Clean(path)
}

// HasEffect reports whether an apply does anything with a resource instance.
func HasEffect(rc *tfjson.ResourceChange) bool {
	return !rc.Change.Actions.NoOp() || rc.Change.Importing != nil || rc.PreviousAddress != ""
}

// Lasting holds the inputs of an approved plan that its own apply does not change. They still have to be the same when
// a later run resumes the apply.
type Lasting struct {
	// Inputs is like [Hash.Inputs], but leaves out the attributes and the files of the changed instances.
	Inputs map[string]string
	// References lists what the provisioners refer to. ReadsAll is true if that is unknown, so that they may read
	// anything.
	References []string
	ReadsAll   bool
}

func (l Lasting) refersTo(name string) bool { return l.ReadsAll || slices.Contains(l.References, name) }

// IsRead reports whether a provisioner may read an attribute of a resource. resource is an address without instance
// keys.
func (l Lasting) IsRead(resource, attribute string) bool {
	return l.refersTo(resource) || l.refersTo(resource+"."+attribute)
}

// Lasting returns the inputs of p that count for an approved plan with this footprint. p is the approved plan
// itself, or a later one.
func (r Run) Lasting(p *tfjson.Plan, approved Footprint) (Lasting, error) {
	l, err := r.inputs(p, approved)
	for name, content := range l.Inputs {
		l.Inputs[name] = r.sign(name, content)[:32]
		if approved.Written[r.sign(name)] {
			delete(l.Inputs, name)
		}
	}
	return l, err
}

// Differences says how the inputs of a plan differ from the approved ones.
func Differences(approved, now map[string]string) []string {
	return slices.Sorted(maps.Values(DifferencesByInput(approved, now)))
}

// DifferencesByInput returns [Differences] by the name of each input.
func DifferencesByInput(approved, now map[string]string) map[string]string {
	all := map[string]string{}
	for name, digest := range now {
		switch approved[name] {
		case digest:
		case "":
			all[name] = name + " is new"
		default:
			all[name] = name + " has changed"
		}
	}
	for name := range approved {
		if now[name] == "" {
			all[name] = name + " is gone"
		}
	}
	return all
}

// IsArchive reports whether the input with this name is a zip file.
func IsArchive(input string) bool {
	return strings.HasPrefix(input, "file ") && strings.HasSuffix(input, ".zip")
}
