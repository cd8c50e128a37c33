package provider

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Phase is how far the cloud has got with a change of an object.
type Phase int

const (
	Unread     Phase = iota // no listed status is known to belong to the object
	Busy                    // the provider would still be waiting
	Ready                   // the change would have succeeded
	Failed                  // the change would have failed
	Unanswered              // a read has failed, and another may succeed
	Degraded                // an update would have failed, but that is no reason to replace a new object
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
	return s.Phase == Busy && slices.Contains([]string{"creating", "provisioning", "pending_create"}, value)
}

// statusField is a field that holds a status. Each phase has its values, with spaces between them. A value
// that says nothing about a create or an update, such as "stopped" or "deleting", is not listed.
type statusField struct {
	path                          string
	busy, ready, failed, degraded string
}

// plainWord matches a value that may be shown although it comes from a log.
var plainWord = lazyregexp.New(`^[A-Za-z_-]{1,32}$`)

// status returns what a value means. Only the text tells of a value that is not listed.
func (f statusField) status(value string) Status {
	value = strings.ReplaceAll(value, " ", "-")
	for phase, values := range []string{Busy: f.busy, Ready: f.ready, Failed: f.failed, Degraded: f.degraded} {
		for listed := range strings.FieldsSeq(values) {
			if strings.EqualFold(listed, value) {
				return Status{Phase(phase), f.path + " is " + listed}
			}
		}
	}
	if plainWord().MatchString(value) {
		return Status{Unread, f.path + " is " + value}
	}
	return Status{}
}

// statusRule says where the status of a type is: in the resource, or else in an answer of the cloud.
type statusRule struct {
	attributes []statusField // the first with a listed value counts
	waitsIf    string        // an argument with which, if it is false or no time, the provider does not wait

	exclusive    bool // a busy object refuses a second update
	late         bool // the object may still be ready for a while after an update has begun
	hidesUpdates bool // the object stays ready throughout an update

	object   string        // the path of the object in an answer
	member   statusField   // within that object, as the following are
	updating []statusField // further members, for a type that stays ready during an update
	key      string        // the member that names the object in the whole world
	marker   string        // a member that a namesake in another service lacks, if the key does not name the service
	name     string        // the member that is the resource's ID or name, for when the log hides the key
	awaited  []string      // members of which the object has one once it is ready
	// rollout takes the place of member for a type that is ready once enough of its tasks or machines run.
	rollout func(object *element) Status
}

// statusOf returns the status of an object in an answer.
func (r statusRule) statusOf(object *element) Status {
	if r.rollout != nil {
		return r.rollout(object)
	}
	status := r.member.status(object.get(r.member.path))
	if status.Phase != Ready {
		return status
	}
	isSet := func(path string) bool {
		return slices.ContainsFunc(object.all(path), func(e *element) bool { return e.text != "" })
	}
	if len(r.awaited) > 0 && !slices.ContainsFunc(r.awaited, isSet) {
		return Status{Busy, r.awaited[0] + " is missing"}
	}
	for _, field := range r.updating {
		for _, member := range object.all(field.path) {
			update := field.status(member.text)
			switch update.Phase {
			case Busy:
				return update
			case Degraded:
				status = update
			}
		}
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

// RollsOut reports whether an object of this type is busy until enough of its tasks or machines run. With a wrong
// argument that never happens, and the cloud takes a correction meanwhile.
func RollsOut(kind string) bool {
	rule, _ := statusRuleOf(kind)
	return rule.rollout != nil
}

// RefusesSecondUpdate reports whether an update of this type fails while its object is busy.
func RefusesSecondUpdate(kind string) bool {
	rule, _ := statusRuleOf(kind)
	return rule.exclusive
}

// maxStatuses limits the objects whose status is held.
const maxStatuses = 1 << 14

// statuses has the last status of each object, by a key that its provider makes.
type statuses map[string]Status

// put stores the status of an object. Once the map has half of maxStatuses, it takes a new object only if that
// object is busy or has failed.
func (s statuses) put(key string, status Status) {
	_, held := s[key]
	needed := status.Phase == Busy || status.Phase == Failed || status.Phase == Degraded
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
func (l *Log) Status(kind string, o Attributes) (status Status) {
	rule, listed := statusRuleOf(kind)
	if !listed {
		return status
	}
	for _, field := range rule.attributes {
		status = field.status(o[field.path])
		if status.Phase != Unread {
			return status
		}
	}
	if Of(kind).statusKeys == nil {
		return status
	}
	for _, key := range Of(kind).statusKeys(kind, o) {
		if logged, held := l.statuses[key]; held {
			return logged
		}
	}
	return status
}

// StatusOfUnread is [Log.Status] for an object that a plan has failed to read. errors is the text of that plan's errors.
func (l *Log) StatusOfUnread(kind, id, errors string) Status {
	if p := Of(kind); p.statusInError != nil {
		return l.Status(kind, p.statusInError(id, errors))
	}
	return l.Status(kind, Attributes{"id": id})
}

// Awaited is [Log.Status] as the provider would judge it while it waits for a resource with the planned arguments.
func (l *Log) Awaited(kind string, o, planned Attributes) Status {
	rule, _ := statusRuleOf(kind)
	waits := cmp.Or(planned[rule.waitsIf], o[rule.waitsIf])
	limit, err := time.ParseDuration(waits)
	switch {
	case waits == "false" || (err == nil && limit == 0):
		return Status{Ready, rule.waitsIf + " is " + waits}
	case kind == ecsService && !isTaskDefinition(o["task_definition"], planned["task_definition"]):
		return Status{Unread, "it does not have the planned task definition"}
	}
	return l.Status(kind, o)
}

// lateStatus is how long RDS and EKS may take to turn busy. The provider's own wait for a database lasts about that long.
const lateStatus = 90 * time.Second

// OfUpdate returns what the status of an object of this type says about an update that began so long ago.
func (s Status) OfUpdate(kind string, age time.Duration) Status {
	rule, _ := statusRuleOf(kind)
	switch {
	case s.Phase == Degraded:
		return Status{Failed, s.Text}
	case s.Phase == Ready && rule.hidesUpdates:
		return Status{}
	case s.Phase == Ready && rule.late && age < lateStatus:
		return Status{Busy, "its status may not show the update yet"}
	}
	return s
}

// NeverReturned returns the paths of the arguments and blocks that an import cannot read, and for which it
// makes up a value.
func NeverReturned(kind string) []string {
	return slices.Clone(Of(kind).neverReturned[Canonical(kind)])
}
