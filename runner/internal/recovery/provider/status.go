package provider

import (
	"slices"
	"strings"
)

// Phase is how far the cloud has got with the create of an object.
type Phase int

const (
	Unread   Phase = iota // no listed status is known to belong to the object
	Creating              // the provider's create would still be waiting
	Ready                 // the create would have succeeded
	Failed                // the create would have failed
)

// Status is what the cloud says about an object.
type Status struct {
	Phase Phase
	Text  string // for a person, such as "state is CREATING"
}

// NeverReady reports whether only an object that has never been ready has the status. A create also waits
// through a status such as modifying, which an object can have again later.
func (s Status) NeverReady() bool {
	_, value, _ := strings.Cut(strings.ToLower(s.Text), " is ")
	return s.Phase == Creating && slices.Contains([]string{"creating", "provisioning", "pending_create"}, value)
}

// statusField is a field that holds a status. Each phase has its values, with spaces between them. A value
// that says nothing about the create, such as "stopped" or "deleting", is not listed.
type statusField struct {
	path                    string
	creating, ready, failed string
}

// status returns what a value means. The text is made from the table, so it has nothing of a log.
func (f statusField) status(value string) Status {
	for phase, values := range []string{Creating: f.creating, Ready: f.ready, Failed: f.failed} {
		for listed := range strings.FieldsSeq(values) {
			if strings.EqualFold(listed, value) {
				return Status{Phase(phase), f.path + " is " + listed}
			}
		}
	}
	return Status{}
}

// statusRule says where the status of a type is: in the resource, or else in an answer of the cloud.
type statusRule struct {
	attributes []statusField // the first with a listed value counts
	waitsIf    string        // an argument with which, if it is false, the create does not wait

	object  string      // the path of the object in an answer
	member  statusField // within that object, as the following are
	key     string      // the member that names the object in the whole world
	marker  string      // a member that a namesake in another service lacks, if the key does not name the service
	name    string      // the member that is the resource's ID or name, for when the log hides the key
	awaited []string    // members of which the object has one once it is ready
}

// statusOf returns the status of an object in an answer.
func (r statusRule) statusOf(object *element) Status {
	status := r.member.status(object.get(r.member.path))
	isSet := func(path string) bool {
		return slices.ContainsFunc(object.all(path), func(e *element) bool { return e.text != "" })
	}
	if status.Phase == Ready && len(r.awaited) > 0 && !slices.ContainsFunc(r.awaited, isSet) {
		return Status{Creating, r.awaited[0] + " is missing"}
	}
	return status
}

func statusRuleOf(kind string) (statusRule, bool) {
	p := Of(kind)
	if rule, listed := p.statuses[kind]; listed {
		return rule, true
	}
	rule, listed := p.statuses[everyType]
	return rule, listed
}

// everyType stands for all the types of a provider in its table of statuses.
const everyType = "*"

// HasStatus reports whether a status is listed for this type.
func HasStatus(kind string) bool {
	_, listed := statusRuleOf(kind)
	return listed
}

// maxStatuses limits the objects whose status is held.
const maxStatuses = 1 << 14

// statuses has the last status of each object, by a key that its provider makes.
type statuses map[string]Status

// put keeps half of the room for the objects that are not ready.
func (s statuses) put(key string, status Status) {
	_, held := s[key]
	needed := status.Phase == Creating || status.Phase == Failed
	hasRoom := len(s) < maxStatuses/2 || (needed && len(s) < maxStatuses)
	if held || (hasRoom && len(key) <= maxIdentifier) {
		s[strings.Clone(key)] = status
	}
}

// NewStatusLog returns a log that collects the statuses which one plan reads, and no receipts.
func NewStatusLog() *Log {
	l := &Log{statuses: statuses{}}
	l.startReaders()
	return l
}

// Status returns the status of an object, whose attributes are those that the plan of this log has read.
// An import does not know an argument such as wait_for_deployment, so o should have the planned values
// of [NeverReturned].
func (l *Log) Status(kind string, o Attributes) Status {
	rule, listed := statusRuleOf(kind)
	if !listed {
		return Status{}
	}
	if o[rule.waitsIf] == "false" {
		return Status{Ready, rule.waitsIf + " is false"}
	}
	for _, field := range rule.attributes {
		status := field.status(o[field.path])
		if status.Phase != Unread {
			return status
		}
	}
	for _, key := range Of(kind).statusKeys(kind, o) {
		if status, held := l.statuses[key]; held {
			return status
		}
	}
	return Status{}
}

// NeverReturned returns the paths of the arguments and blocks that an import cannot read, and for which it
// makes up a value.
func NeverReturned(kind string) []string { return slices.Clone(Of(kind).neverReturned[kind]) }
