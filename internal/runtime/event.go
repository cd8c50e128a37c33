package runtime

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/runner/result"
)

// Event is a line of the -json output of a runtime. The package terraform-json has no types for the
// output of plan and apply, except for the diagnostic used here.
type Event struct {
	Level      string             `json:"@level"`
	Message    string             `json:"@message"`
	Type       string             `json:"type"`
	Hook       *Hook              `json:"hook"`
	Change     *Change            `json:"change"`
	Changes    *Counts            `json:"changes"`
	Outputs    map[string]Value   `json:"outputs"`
	Diagnostic *tfjson.Diagnostic `json:"diagnostic"`
	State      json.RawMessage    `json:"state"` // only in an emergency dump; never printed
	Tofu       string             `json:"tofu"`  // version of OpenTofu, in the first line
	Terraform  string             `json:"terraform"`
	// Invocation is set in a planned_action_invocation or action_* line.
	Invocation Invocation `json:"-"`
	// Triggered is true in the planned_change line of a replacement that replace_triggered_by has asked for. It is not
	// a field of [Change], to keep that type small: an [Output] holds a Change for every resource of a plan.
	Triggered bool `json:"-"`
}

// Invocation is a Terraform action that the change of a resource triggers.
type Invocation struct {
	Action, Resource string // the addresses of the action and of the resource that triggers it
	Event            string // such as BeforeUpdate or AfterCreate
}

// Hook is the content of an apply_*, refresh_*, provision_* or action_* line. In an action_* line, the field Action is
// the address of a Terraform action.
type Hook struct {
	Resource Resource `json:"resource"`
	Action   string   `json:"action"`
	Elapsed  float64  `json:"elapsed_seconds"`
	IDValue  string   `json:"id_value"`
	// OnFailure is Halt, Taint or Continue in an action_* line of Terraform 1.16 or later.
	OnFailure string `json:"-"`
}

// Change is the content of a planned_change or resource_drift line. Its Action is "forget-create" for a replacement
// that OpenTofu announces as "noop", because the old object is not deleted.
type Change struct {
	Resource Resource `json:"resource"`
	Action   string   `json:"action"`
	Previous Resource `json:"previous_resource,omitzero"`
}

// Moves reports whether the object had another address before.
func (c Change) Moves() bool { return c.Previous.Addr != "" }

// Resource identifies a resource instance.
type Resource struct {
	Addr string `json:"addr"`
}

// Counts is the content of a change_summary line.
type Counts struct {
	Add       int    `json:"add"`
	Change    int    `json:"change"`
	Remove    int    `json:"remove"`
	Import    int    `json:"import"`
	Actions   int    `json:"action_invocation,omitempty"`
	Operation string `json:"operation"` // plan, apply or destroy
}

// Value is an output in an outputs line. The field Value is empty if the output is sensitive.
type Value struct {
	Sensitive bool            `json:"sensitive"`
	Value     json.RawMessage `json:"value"`
	Type      json.RawMessage `json:"type,omitempty"`
	Action    string          `json:"action,omitempty"` // only in a plan
}

// The types of lines that this package interprets.
const (
	applyStart       = "apply_start"
	applyComplete    = "apply_complete"
	applyErrored     = "apply_errored"
	changeSummary    = "change_summary"
	diagnosticLine   = "diagnostic"
	plannedChange    = "planned_change"
	refreshStart     = "refresh_start"
	resourceDrift    = "resource_drift"
	stateLockAcquire = "state_lock_acquire"
	versionLine      = "version"
)

// WaitsForLock reports whether the step is waiting for the state's lock.
func (e Event) WaitsForLock() bool { return e.Type == stateLockAcquire }

// HoldsLock reports whether the line shows that the step holds the state's lock.
func (e Event) HoldsLock() bool {
	switch e.Type {
	case refreshStart, resourceDrift, plannedChange, applyStart:
		return true
	}
	return false
}

// BeforeLock reports whether a step may print a line of this kind before it holds the lock and has read the state.
func (e Event) BeforeLock() bool {
	switch e.Type {
	case versionLine, stateLockAcquire, "log":
		return true
	}
	return e.Diagnostic != nil && e.Level == "warn"
}

// IsVersion reports whether this is the first line of a step, which has the version of the runtime.
func (e Event) IsVersion() bool { return e.Type == versionLine }

// ChangesResource reports whether a change to a resource began or ended. Data sources have the same
// lines, even in a plan, but do not count.
func (e Event) ChangesResource() bool {
	switch e.Type {
	case applyStart, applyComplete, applyErrored:
		return e.Hook != nil && e.Hook.Action != "read"
	}
	return false
}

// EndsPlan reports whether the step has announced all of its changes and now starts with them. When
// a saved plan is applied, there is no such line.
func (e Event) EndsPlan() bool {
	return e.Type == changeSummary && e.Changes != nil && e.Changes.Operation == "plan"
}

// Starts reports whether a change to a resource began, as opposed to ended.
func (e Event) Starts() bool { return e.Type == applyStart }

// Completes reports whether a change to a resource succeeded.
func (e Event) Completes() bool { return e.Type == applyComplete && e.ChangesResource() }

// Fails reports whether a change to a resource ended with an error.
func (e Event) Fails() bool { return e.Type == applyErrored && e.ChangesResource() }

// Provisions reports whether a provisioner began.
func (e Event) Provisions() bool { return e.Type == "provision_start" && e.Hook != nil }

// Refreshes reports whether the step began to read the object of a resource.
func (e Event) Refreshes() bool { return e.Type == refreshStart && e.Hook != nil }

// parseEvent parses a line. Even -json output has lines that are not JSON, such as warnings about
// the CLI configuration, a crash, or the output of a wrapper. For these ok is false, and the line
// is text.
func parseEvent(line []byte) (e Event, ok bool) {
	if start, cut := bytes.CutSuffix(line, []byte(result.LineCut)); cut && bytes.HasPrefix(start, []byte(`{"@level":`)) {
		return startOfEvent(start), true
	}
	if len(line) == 0 || line[0] != '{' {
		return Event{}, false
	}
	// Other types of lines use the same names for other things: an action's hook has an object as action.
	if err := json.Unmarshal(line, &e); err != nil && (e.Message == "" || !errors.As(err, new(*json.UnmarshalTypeError))) {
		return Event{}, false
	}
	switch {
	case e.Hook != nil && strings.HasPrefix(e.Type, "action_"):
		e.Invocation, e.Hook.OnFailure = invocationOfHook(line)
		e.Hook.Action = e.Invocation.Action
	case e.Type == "planned_action_invocation":
		e.Invocation = plannedInvocation(line)
	case e.Type == plannedChange && e.Change != nil:
		_, rest, _ := bytes.Cut(line, []byte(`"reason":"`)) // in a string, the quotes would be escaped
		reason, _, _ := bytes.Cut(rest, []byte(`"`))
		e.Change.Action, e.Triggered = effect.Announced(e.Change.Action, string(reason)), string(reason) == "replace_triggered_by"
	}
	return e, e.Message != "" || e.Type != "" || e.Diagnostic != nil
}

// invocationOfHook returns what an action_* line is about.
func invocationOfHook(line []byte) (_ Invocation, onFailure string) {
	var e struct {
		Hook struct {
			Action    Resource
			Lifecycle struct {
				Resource  Resource
				Event     string `json:"trigger_event"`
				OnFailure string `json:"on_failure"`
			}
		}
	}
	_ = json.Unmarshal(line, &e) // without the addresses, the line still counts
	trigger := e.Hook.Lifecycle
	return Invocation{e.Hook.Action.Addr, trigger.Resource.Addr, trigger.Event}, strings.TrimPrefix(trigger.OnFailure, "ActionOnFailure")
}

// plannedInvocation returns what a planned_action_invocation line announces.
func plannedInvocation(line []byte) Invocation {
	var e struct {
		Invocation struct {
			Action  Resource `json:"action_addr"`
			Trigger struct {
				Resource Resource `json:"triggering_resource"`
				Event    string   `json:"triggering_event"`
			} `json:"lifecycle_trigger"`
		}
	}
	_ = json.Unmarshal(line, &e) // without the addresses, the line still counts
	return Invocation{e.Invocation.Action.Addr, e.Invocation.Trigger.Resource.Addr, e.Invocation.Trigger.Event}
}

// startOfEvent returns an event for a line that was too long to be kept whole. The event has only
// the level and the message, which come first.
func startOfEvent(start []byte) Event {
	fields, tokens := map[string]string{}, json.NewDecoder(bytes.NewReader(start))
	_, _ = tokens.Token() // the brace
	for {
		key, errKey := tokens.Token()
		value, errValue := tokens.Token()
		name, isName := key.(string)
		text, isText := value.(string)
		if errKey != nil || errValue != nil || !isName || !isText {
			break
		}
		fields[name] = text
	}
	e := Event{Level: fields["@level"], Message: cmp.Or(fields["@message"], "an event") + result.LineCut}
	switch {
	case strings.HasPrefix(e.Message, "Outputs: "):
		e.Type = "outputs"
	case e.Level == "error":
		e.Type = diagnosticLine
		e.Diagnostic = &tfjson.Diagnostic{Severity: tfjson.DiagnosticSeverityError, Summary: strings.TrimPrefix(e.Message, "Error: ")}
	}
	return e
}

// quiet has the types of lines that are left out of a log, because another line sums them up.
var quiet = map[string]bool{
	versionLine: true, "outputs": true, "refresh_complete": true, "apply_progress": true,
	"provision_complete": true, "ephemeral_action_complete": true,
}

// Text returns the line as readable text, or "" if a log does not need it.
func (e Event) Text() string {
	switch {
	case quiet[e.Type]:
		return ""
	case e.Diagnostic != nil:
		return diagnosticText(e.Diagnostic)
	default:
		return strings.TrimRight(e.Message, "\n")
	}
}

func diagnosticText(d *tfjson.Diagnostic) string {
	var b strings.Builder
	label := "Error"
	if d.Severity == tfjson.DiagnosticSeverityWarning {
		label = "Warning"
	}
	fmt.Fprintf(&b, "%s: %s", label, d.Summary)
	if d.Range != nil {
		fmt.Fprintf(&b, "\n  on %s line %d", d.Range.Filename, d.Range.Start.Line)
		if about := cmp.Or(d.Address, blockOfCondition(d)); about != "" {
			fmt.Fprintf(&b, ", with %s", about)
		}
	} else if d.Address != "" {
		fmt.Fprintf(&b, "\n  with %s", d.Address)
	}
	if d.Detail != "" {
		b.WriteString("\n\n" + d.Detail)
	}
	return b.String()
}
