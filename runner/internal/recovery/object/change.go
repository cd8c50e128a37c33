package object

import (
	"encoding/json"
	"io"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/internal/text/jsonscan"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// Change is what a plan says about one resource instance.
type Change struct {
	Address, Type string
	Actions       tfjson.Actions
	Imports       bool // Before is an object that the plan imports
	Before, After Attributes
	Deposed       Attributes      // an old object at the address that the plan deletes, as create_before_destroy leaves one
	Unknown       []string        // the paths in After that are only known after the apply
	Replacing     []string        // the paths that force a replacement
	Configured    map[string]bool // the arguments that the root sets
	Provisioned   bool            // the resource has provisioners
	Provider      Provider
	// Settings has the values that the state gets in place of those that an import has read, by path.
	Settings map[string]json.RawMessage
	// Marks has the sensitive paths of After, in the JSON of a state. It is nil if the saved plan cannot be read.
	Marks []string

	neverReturned map[string]json.RawMessage // the planned values of [provider.NeverReturned], by path
	sensitive     []string                   // the paths of sensitive values, even if those are null or unknown
	used          []string                   // this resource's attributes that other changes or outputs refer to; "" stands for all
	expressions   map[string]json.RawMessage // the expressions of the arguments that the root sets, by name
	raw           json.RawMessage            // the change as the plan has it
	settled       []string                   // the paths at which [Change.Mend] has left nothing to change
	spared        bool                       // Mend has corrected a value that would have forced a replacement
}

// Replaces reports whether the plan puts a new object in the place of the one in Before.
func (c Change) Replaces() bool { return effect.Of(c.Actions...).Replaces() }

// Provider is the configuration of a provider.
type Provider struct {
	Module string `json:"module_address"` // the module that has it; empty for the root
	Name   string `json:"name"`           // within that module
	Alias  string `json:"alias"`
	Source string `json:"full_name"`

	ForEach bool   `json:"-"` // it has several instances, as OpenTofu allows
	Key     string `json:"-"` // the key of the provider instance that the resource uses, such as ["west"], if known
}

// Reference returns the value for the provider argument of a block in p.Module.
func (p Provider) Reference() string { return strings.TrimSuffix(p.Name+"."+p.Alias, ".") + p.Key }

// ReadChanges returns the changes at the wanted addresses from the output of `show -json`.
func ReadChanges(plan io.Reader, wanted func(address string) bool) (map[string]Change, error) {
	s, changes := jsonscan.New(plan), map[string]Change{}
	var config configuration
	var uses []use
	deposed := map[string]Change{}
	err := s.Object(func(key []byte) error {
		switch string(key) {
		case "configuration":
			return s.Decode(&config)
		case "relevant_attributes":
			return s.Decode(&uses)
		case "resource_changes":
			return s.Array(func() (err error) {
				var r resourceChange
				err = s.Decode(&r)
				switch {
				case err != nil || !wanted(r.Address):
				case r.Deposed == "":
					changes[r.Address], err = r.read()
				default:
					deposed[r.Address], err = r.read()
				}
				return err
			})
		}
		return s.Skip()
	})
	for at, c := range changes {
		c.used = usedOf(at, uses)
		if deposed[at].Actions.Delete() {
			c.Deposed = deposed[at].Before
		}
		changes[at] = config.complete(c)
	}
	return changes, err
}

type resourceChange struct {
	Address, Type, Deposed string
	Source                 string `json:"provider_name"`
	Change                 json.RawMessage
}

func (r resourceChange) read() (Change, error) {
	var doc struct {
		Actions       tfjson.Actions
		Before, After Attributes
		Unknown       Attributes          `json:"after_unknown"`
		Sensitive     Attributes          `json:"after_sensitive"`
		Replacing     [][]json.RawMessage `json:"replace_paths"`
		Importing     *struct{}
	}
	err := json.Unmarshal(r.Change, &doc)
	c := Change{Address: r.Address, Type: r.Type, Actions: doc.Actions, Before: doc.Before, After: doc.After, Imports: doc.Importing != nil}
	c.Provider.Source = r.Source // all that is known of a resource that the root no longer has
	c.raw = r.Change
	if c.Imports {
		c.Settings = c.settings(r.Change)
		c.neverReturned = plannedValues(r.Change, slices.Concat(provider.NeverReturned(c.Type), provider.Shortened(c.Type, c.Before, c.After)))
	}
	for path, unknown := range doc.Unknown {
		if unknown == "true" {
			c.Unknown = append(c.Unknown, path)
		}
	}
	for path, sensitive := range doc.Sensitive {
		if sensitive == "true" {
			c.sensitive = append(c.sensitive, path)
		}
	}
	for _, steps := range doc.Replacing {
		path := make([]string, len(steps))
		for i, step := range steps {
			if json.Unmarshal(step, &path[i]) != nil {
				path[i] = string(step) // an index
			}
		}
		c.Replacing = append(c.Replacing, strings.Join(path, "."))
	}
	return c, err
}

type configuration struct {
	Providers map[string]Provider `json:"provider_config"`
	Root      module              `json:"root_module"`
}

type module struct {
	Resources []struct {
		Address      string
		Provider     string `json:"provider_config_key"`
		Expressions  map[string]json.RawMessage
		Provisioners []ignored
	}
	Calls map[string]struct{ Module module } `json:"module_calls"`
}

// ignored is a value of which only the presence matters.
type ignored struct{}

func (*ignored) UnmarshalJSON([]byte) error { return nil }

// complete adds to a change what the configuration says about its resource.
func (config configuration) complete(c Change) Change {
	m, steps := config.Root, strings.Split(address.WithoutKeys(c.Address), ".")
	for ; len(steps) > 2; steps = steps[2:] {
		m = m.Calls[steps[1]].Module
	}
	for _, r := range m.Resources {
		if r.Address != strings.Join(steps, ".") {
			continue
		}
		c.Provider, c.Provisioned, c.Configured = config.Providers[r.Provider], len(r.Provisioners) > 0, map[string]bool{}
		c.expressions = r.Expressions
		for name := range r.Expressions {
			c.Configured[name] = true
		}
	}
	return c
}
