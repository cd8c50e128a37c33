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
	Unread     Phase = iota // the object's status is unknown, or is not listed here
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

// NeverReady reports whether the status, such as "creating", shows that the object has never been ready. That is not so
// for a status such as "modifying", which occurs both during a create and later.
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

// status translates a value of the field into a Status. A value that is not listed gives the phase Unread, and appears
// only in the Text.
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

// statusRule says where the status of a resource type can be read: in the resource's attributes, or else in a response
// of the cloud that the provider logs.
type statusRule struct {
	attributes []statusField // status fields of the resource; the first with a listed value counts
	waitsIf    string        // an argument that turns the provider's wait off if it is false or a zero duration

	exclusive    bool // a busy object refuses a second update
	late         bool // the object may still be ready for a while after an update has begun
	hidesUpdates bool // the object stays ready throughout an update

	object   string        // the path of the object in an answer
	member   statusField   // the status field; this path and the following are relative to object
	updating []statusField // further status fields, for a type whose member stays ready during an update
	key      string        // the field with the object's globally unique ID
	marker   string        // a field that tells this type from other services' objects, if key does not name the service
	name     string        // the field with the resource's ID or name, which is used if the log masks key
	asked    string        // the field of the request that names the object, if it differs from name
	awaited  []string      // the object is only ready once one of these fields is set
	// rollout takes the place of member for a type that is ready once enough of its tasks or machines run.
	rollout func(object *element) Status
}

// statusOf returns the status of an object in an answer. If the log has truncated the object, it is ready only if every
// field that could say otherwise is shown.
func (r statusRule) statusOf(object *element) Status {
	if r.rollout != nil {
		return r.rollout(object)
	}
	status := r.member.status(object.get(r.member.path))
	isHidden := func(path string) bool {
		member, _, _ := strings.Cut(path, ".")
		return !object.shows(member)
	}
	if status.Phase != Ready && !isHidden(r.member.path) {
		return status
	}
	isSet := func(path string) bool {
		return slices.ContainsFunc(object.all(path), func(e *element) bool { return e.text != "" })
	}
	isAwaiting := len(r.awaited) > 0 && !slices.ContainsFunc(r.awaited, isSet)
	if isAwaiting && object.whole {
		return Status{Busy, r.awaited[0] + " is missing"}
	}
	mayBeBusy := isAwaiting || isHidden(r.member.path)
	for _, field := range r.updating {
		mayBeBusy = mayBeBusy || isHidden(field.path)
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
	if mayBeBusy {
		return Status{}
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
// argument it stays busy for ever, and the cloud accepts a correcting update while it is busy.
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

// put stores the status of an object. Once the map is half full (see [maxStatuses]), it takes a new object only if that
// object is busy, failed or degraded. Once it is full, it only updates the objects that it has.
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

// StatusOfUnread is [Log.Status] for an object that a plan has failed to read. The argument errors is the text of that
// plan's errors.
func (l *Log) StatusOfUnread(kind, id, errors string) Status {
	if p := Of(kind); p.statusInError != nil {
		return l.Status(kind, p.statusInError(id, errors))
	}
	return l.Status(kind, Attributes{"id": id})
}

// Awaited returns the status of an object as the provider would judge it while it waits for a resource with the planned
// arguments. It differs from [Log.Status] in two cases: the object is Ready if the resource turns the wait off, and an
// ECS service is Unread if it does not have the planned task definition.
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

// lateStatus is how long RDS and EKS may take to show a busy status after an update has begun. The provider's own wait
// for a database lasts about that long.
const lateStatus = 90 * time.Second

// OfUpdate returns what an object's status says about an interrupted update. kind is the resource type, and age is the
// time since the update began.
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
