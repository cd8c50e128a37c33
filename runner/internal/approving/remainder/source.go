package remainder

import (
	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/runner/internal/approving/planhash"
)

// source is an instance of a data source in the approved plan. If it is read during the apply, the reviewer sees only
// its arguments, and the resources get values that are "known after apply".
type source struct {
	// Deferred is false if the plan has read the data source. It then matters only through the values of the changes.
	Deferred bool `json:"deferred,omitempty"`
	// Planned and Read are set for a deferred read. A later plan has to match Planned if it defers the read too, and
	// Read if it has read the data source.
	Planned pattern `json:"planned,omitzero"`
	Read    pattern `json:"read,omitzero"`
}

// reading is what a plan shows of a data source.
type reading struct {
	values   object
	deferred bool
}

// readings returns the plan's data sources by address.
func (p Plan) readings() map[string]reading {
	all := map[string]reading{}
	for _, r := range planhash.DataSources(p.Plan) {
		all[r.Address] = reading{values: r.AttributeValues}
	}
	for _, rc := range p.ResourceChanges {
		if rc == nil || rc.Change == nil || !rc.Change.Actions.Read() {
			continue
		}
		isReadTwice := rc.ActionReason == tfjson.ActionReasonReadBecauseCheckNested
		all[rc.Address] = reading{values: attributes(planned(rc.Change)), deferred: !isReadTwice}
	}
	return all
}

func (p Plan) approveSources() map[string]source {
	k := key(p.Key)
	all := map[string]source{}
	for at, r := range p.readings() {
		s := source{Deferred: r.deferred}
		if r.deferred {
			s.Planned = k.objectPattern(r.values)
			s.Read = k.objectPattern(attributes(withoutEmpty(onceRead(r.values, p.argumentsOf(at)))))
		}
		all[at] = s
	}
	return all
}

// onceRead returns what a data source with these planned values is expected to show after it has been read. A read
// fills in defaults, and may rewrite an argument. So an unset argument may then have any value. An argument that is set
// to a constant may have any value too, because the hash of the configuration files already covers it.
func onceRead(values object, config arguments) object {
	expected := object{}
	for name, v := range values {
		e := config.expression(name)
		isConstant := config[name] != nil && len(e.NestedBlocks) == 0
		switch {
		case len(e.References) > 0:
			expected[name] = v
		case v == nil && config == nil: // it may be set to null, and a default is never a collection
			expected[name] = unknown{scalar: true}
		case isConstant || v == nil:
			expected[name] = unknown{}
		case areBlocks(v):
			expected[name] = blocksOnceRead(v.(list), config.inside(name))
		default:
			expected[name] = v
		}
	}
	return expected
}

func blocksOnceRead(blocks list, config arguments) (expected list) {
	if len(blocks) > 1 { // some blocks may be dynamic, and the plan does not say which
		config = nil
	}
	for _, b := range blocks {
		expected = append(expected, onceRead(attributes(b), config))
	}
	return expected
}

// checkSources says how the data sources differ from what the approved plan showed of them.
func (a Approved) checkSources(now Plan) (differences []string) {
	if a.Sources == nil || !a.setsValues() {
		return nil
	}
	readings := now.readings()
	// Only count and for_each can add or remove an instance. A data source without a key can only be missing because
	// its read in a check block has failed.
	hasKey := func(at string) bool { return at != address.WithoutKeys(at) }
	for at, r := range readings {
		s, isListed := a.Sources[at]
		why := s.check(now.Key, r)
		if !isListed && hasKey(at) {
			why = "read was not approved"
		}
		if why != "" {
			differences = append(differences, at+": "+why)
		}
	}
	for at, s := range a.Sources {
		_, isThere := readings[at]
		if s.Deferred && !isThere && hasKey(at) {
			differences = append(differences, at+": read is no longer planned")
		}
	}
	return differences
}

func (s source) check(k key, now reading) string {
	if !s.Deferred {
		return ""
	}
	if now.deferred {
		return otherValues("read", k.mismatches(s.Planned, now.values))
	}
	return otherValues("read", k.mismatches(s.Read, attributes(withoutEmpty(now.values))))
}

// setsValues reports whether the plan creates or updates anything.
func (a Approved) setsValues() bool {
	for _, c := range a.Changes {
		if effect.Of(c.Actions...).Writes() {
			return true
		}
	}
	return false
}
