package runtime

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/diagnostic"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// maxDiagnostics is the maximum number of errors that are kept for a step. The first ones show
// the cause.
const maxDiagnostics = 64

// maxBriefErrors is the limit for short errors without an address. An import of a missing object gives such an error,
// and a recovery needs each of them.
const maxBriefErrors = 10_000

// Diagnostic is an error that a runtime reported.
type Diagnostic struct {
	Summary string
	Detail  string
	Address string // address of the resource that it is about, if any
	File    string // the configuration file that the error points to, if any
	Line    int
	// Block is the resource whose precondition or postcondition has failed, without its module and its key. The runtimes
	// give such an error no Address.
	Block string
}

// Text returns the diagnostic as a sentence or two, after its place.
func (d Diagnostic) Text() string {
	text := d.Summary
	if d.Block != "" {
		text = d.Block + ": " + text
	}
	if d.File != "" {
		text = fmt.Sprintf("%s:%d: %s", d.File, d.Line, text)
	}
	if d.Detail != "" {
		text += ": " + d.Detail
	}
	return text
}

// Output is what a step printed, as far as it is needed for decisions.
type Output struct {
	// Version is the version of the runtime, empty if the step does not print it.
	Version string
	// Tofu is true if that version is one of OpenTofu.
	Tofu   bool
	Errors []Diagnostic
	// Counts is the last change_summary of an apply or destroy, or nil if the step did not get that
	// far.
	Counts *Counts
	// Planned has the changes that the step announced before it started with them.
	Planned []Change
	// PlannedCounts is the runtime's own count of the planned changes, or nil. PlannedOutputs counts the outputs that
	// the plan changes.
	PlannedCounts  *Counts
	PlannedOutputs int
	// Diff is the plan as the runtime prints it for people; see [Runtime.Readable]. It contains values. If DiffCut is
	// true, it is only the start.
	Diff    string
	DiffCut bool
	// FailedChecks has the check blocks with a failed assertion, by file and name.
	FailedChecks map[string]bool
	// Outputs has the root outputs that an apply reported.
	Outputs map[string]Value
	// Drifted has the resources that a refresh found changed or gone, by address. The value is the
	// action that caused it: update or delete.
	Drifted map[string]string
	// Changes has the changes to resources that were started, in that order. A runtime saves its
	// state every 20 s and at its end. If it does not get that far, any of them may be missing from
	// the state.
	Changes []Started
	// Concluded is true if the step reported how it ended, after the last change to a resource. A
	// runtime does so once it has saved its state or has said that it cannot. One that crashes or
	// is killed does not, whatever its exit code.
	Concluded bool
	// CalledOff is true if the step was asked to end because of [Runtime.MaxPlanned] or [Runtime.Halt].
	CalledOff bool
	// State is the state that the runtime printed because it could not save it anywhere.
	State []byte

	text textBuffer
	// omittedAnswers has the addresses of the resources whose provider reported an error that did not fit into Errors,
	// or was never called.
	omittedAnswers map[string]bool
	// suppressed has the addresses of the resources with a provisioner whose configuration has a secret.
	suppressed map[string]bool
}

// TextOutput returns the output of a command that printed only this text.
func TextOutput(text string) *Output {
	o := &Output{}
	for line := range strings.Lines(text) {
		o.text.add([]byte(strings.TrimRight(line, "\r\n")))
	}
	return o
}

// Started is a change to a resource that was started.
type Started struct {
	Address string
	Action  string // create, update, delete, …
	ID      string // ID of the real object, if it was reported
	Ended   bool   // it succeeded or failed
	Failed  bool
}

// Unanswered returns the changes whose provider did not report how they ended: those in flight, and
// those that failed without an error of their own, because the provider died.
func (o *Output) Unanswered() []Started {
	return slices.DeleteFunc(slices.Clone(o.Changes), func(c Started) bool {
		return c.Ended && !c.Failed || c.Failed && o.hasAnswerFor(c.Address)
	})
}

// NothingToRefresh reports whether a refresh failed only because the state is up to date. Newer
// versions of Terraform refuse their own plan if all that it has is an output that is not yet known.
func (o *Output) NothingToRefresh() bool {
	return len(o.Errors) == 1 && o.Errors[0].Summary == "Cannot apply non-applyable plan" && len(o.Drifted) == 0
}

var protected = lazyregexp.New(`^Resource (?:instance )?(.+) has (?:lifecycle\.)?prevent_destroy set`)

// Protected returns the resources with prevent_destroy that a plan would destroy, if the plan has failed for no other
// reason. The list may be incomplete, because the plan skips the resources that depend on these.
func (o *Output) Protected() (addresses []string) {
	for _, d := range o.Errors {
		m := protected().FindStringSubmatch(d.Detail)
		if m == nil {
			return nil
		}
		addresses = append(addresses, m[1])
	}
	return addresses
}

// RefusedOwnRefresh reports whether a refresh failed because the runtime has put changes into it.
// OpenTofu 1.11 does so for every ephemeral resource.
func (o *Output) RefusedOwnRefresh() bool {
	return len(o.Errors) == 1 && o.Errors[0].Summary == "Invalid refresh-only plan"
}

// hasAnswerFor reports whether a resource has an error that says how its change has ended.
func (o *Output) hasAnswerFor(address string) bool {
	isAnswer := func(d Diagnostic) bool { return d.Address == address && !diagnostic.ProviderBrokeOff(d.Summary) }
	return o.omittedAnswers[address] || slices.ContainsFunc(o.Errors, isAnswer)
}

func (o *Output) event(e Event) {
	if isState(e.State) {
		o.State = e.State
	}
	switch e.Type {
	case versionLine:
		o.Version, o.Tofu = cmp.Or(e.Tofu, e.Terraform), e.Tofu != ""
	case diagnosticLine:
		o.diagnostic(e.Diagnostic)
		o.check(e.Diagnostic)
	case changeSummary:
		if e.EndsPlan() {
			o.PlannedCounts = e.Changes
		} else if e.Changes != nil {
			o.Counts, o.Concluded = e.Changes, true
		}
	case plannedChange:
		if e.Change != nil {
			o.plan(*e.Change)
		}
	case "provision_progress":
		if e.Hook != nil && strings.Contains(e.Message, "(output suppressed due to ") {
			if o.suppressed == nil {
				o.suppressed = map[string]bool{}
			}
			o.suppressed[e.Hook.Resource.Addr] = true
		}
	case resourceDrift:
		if e.Change != nil {
			if o.Drifted == nil {
				o.Drifted = map[string]string{}
			}
			o.Drifted[e.Change.Resource.Addr] = e.Change.Action
		}
	case "outputs":
		o.Outputs = e.Outputs
		for _, v := range e.Outputs {
			if v.Action != "" && v.Action != "noop" {
				o.PlannedOutputs++
			}
		}
	}
	if e.ChangesResource() {
		o.apply(e)
	}
}

// largePlan is the number of planned changes from which their list takes half a MiB.
const largePlan = 10_000

// plan appends a change to o.Planned. It doubles the list's capacity when that is full, because the small steps of
// append would leave several times its size as garbage, which is most of the runner's memory with a large plan.
func (o *Output) plan(c Change) {
	if len(o.Planned) == cap(o.Planned) {
		// Free memory before the new list is allocated, to keep the peak low, and afterwards, to release the old list
		// at once.
		if len(o.Planned) > largePlan {
			debug.FreeOSMemory()
			defer debug.FreeOSMemory()
		}
		o.Planned = slices.Grow(o.Planned, len(o.Planned)+1)
	}
	last := len(o.Planned) - 1
	if last >= 0 && o.Planned[last].Action == c.Action {
		c.Action = o.Planned[last].Action // share one string among all changes, to save memory
	}
	o.Planned = append(o.Planned, c)
}

func (o *Output) apply(e Event) {
	o.Concluded = false
	address := e.Hook.Resource.Addr
	if e.Type == applyStart {
		o.Changes = append(o.Changes, Started{Address: address, Action: e.Hook.Action, ID: e.Hook.IDValue})
		return
	}
	// Find the newest change of this address that has not ended. There may be two changes, because a replaced resource
	// is deleted and created.
	var change *Started
	for i, c := range slices.Backward(o.Changes) {
		if c.Address == address && !c.Ended {
			change = &o.Changes[i]
			break
		}
		// Without one, a [textReader] has reported a failure that came after the change, such as that of a save, first.
		if c.Address == address && c.Failed && e.Completes() && c.Action == e.Hook.Action {
			change = &o.Changes[i]
		}
	}
	if change != nil {
		change.Ended, change.Failed, change.ID = true, e.Type == applyErrored, cmp.Or(e.Hook.IDValue, change.ID)
	}
}

// guarded has the change that an action comes before, by [Invocation.Event].
var guarded = map[string]string{"BeforeCreate": "create", "BeforeUpdate": "update", "BeforeDestroy": "delete"}

// prevented returns the open change that the failure of an action has kept from its provider, or nil. From 1.16 on,
// Terraform reports the start of a change before its actions, and no end if one of them fails. The action's error then
// counts as the answer.
func (o *Output) prevented(e Event) *Hook {
	at, action := e.Invocation.Resource, guarded[e.Invocation.Event]
	isOpen := func(c Started) bool { return c.Address == at && c.Action == action && !c.Ended }
	if e.Type != "action_errored" || !slices.ContainsFunc(o.Changes, isOpen) || e.Hook.OnFailure == "Continue" {
		return nil
	}
	o.omit(&tfjson.Diagnostic{Address: at})
	return &Hook{Resource: Resource{Addr: at}, Action: action}
}

func (o *Output) diagnostic(d *tfjson.Diagnostic) {
	if d == nil || d.Severity != tfjson.DiagnosticSeverityError {
		return
	}
	o.Concluded = o.Concluded || !beforeEnd[d.Summary]
	isBrief := d.Address == "" && len(d.Summary)+len(d.Detail) < 2<<10
	if len(o.Errors) >= maxDiagnostics && (!isBrief || len(o.Errors) >= maxBriefErrors) {
		o.omit(d)
		return
	}
	found := Diagnostic{Summary: d.Summary, Detail: d.Detail, Address: d.Address, Block: blockOfCondition(d)}
	// The runtime hides the output of such a provisioner, but quotes it and the command in the error.
	if o.suppressed[d.Address] && d.Summary == "local-exec provisioner error" {
		found.Detail = "a command with a sensitive value, which only the log shows" + commandEnd().FindString(d.Detail)
	}
	if d.Range != nil {
		found.File, found.Line = d.Range.Filename, d.Range.Start.Line
	}
	o.Errors = append(o.Errors, found)
}

var commandEnd = lazyregexp.New(`: (exit status \d+|signal: \w+)`)

// resourceBlock matches the context of an error: resource "a" "b", or for a file in JSON resource.a.b.lifecycle.
var resourceBlock = lazyregexp.New(`^(?:resource|(data|ephemeral))[ ."]+([^ ."\[]+)[ ."]+([^ ."\[]+)`)

// blockOfCondition returns [Diagnostic.Block].
func blockOfCondition(d *tfjson.Diagnostic) string {
	if d.Address != "" || d.Snippet == nil || d.Snippet.Context == nil || !strings.HasSuffix(d.Summary, "condition failed") {
		return ""
	}
	m := resourceBlock().FindStringSubmatch(*d.Snippet.Context)
	if m == nil {
		return ""
	}
	return strings.TrimPrefix(strings.Join(m[1:], "."), ".")
}

func (o *Output) omit(d *tfjson.Diagnostic) {
	if diagnostic.ProviderBrokeOff(d.Summary) {
		return
	}
	if o.omittedAnswers == nil {
		o.omittedAnswers = map[string]bool{}
	}
	o.omittedAnswers[d.Address] = true
}

func (o *Output) check(d *tfjson.Diagnostic) {
	if d == nil || d.Summary != "Check block assertion failed" || d.Range == nil || d.Snippet == nil || d.Snippet.Context == nil {
		return
	}
	if o.FailedChecks == nil {
		o.FailedChecks = map[string]bool{}
	}
	o.FailedChecks[d.Range.Filename+": "+*d.Snippet.Context] = true
}

// beforeEnd has the errors that a runtime reports although it has not saved its state: when it is
// told to stop and cannot save its progress, and when it is told to stop a second time.
var beforeEnd = map[string]bool{"Error saving current state": true, "operation canceled": true}

// Text returns the output that is not events. If it is long, only its start and its end are kept.
func (o *Output) Text() string { return o.text.String() }

// Diagnostics returns the errors in order: those that were reported as events or, if there are
// none, those found in the plain text.
func (o *Output) Diagnostics() []Diagnostic {
	if len(o.Errors) > 0 {
		return o.Errors
	}
	return textDiagnostics(o.Text())
}

// Tail returns what an operator needs to read: the errors, else the cause of a crash, else the end
// of the plain text.
func (o *Output) Tail() string {
	errors := o.Diagnostics()
	if len(errors) == 0 {
		if cause := crashCause(o.Text()); cause != "" {
			return cause
		}
		return strings.TrimSpace(lastLines(o.Text(), 5))
	}
	parts := make([]string, len(errors))
	for i, d := range errors {
		parts[i] = d.Text()
	}
	return strings.Join(slices.Compact(parts), "\n") // an interrupt gives every resource the same error
}

// everything returns the text of the selected errors and all plain output, to search for known
// messages.
func (o *Output) everything(selected func(Diagnostic) bool) string {
	var b strings.Builder
	for _, d := range o.Errors {
		if selected(d) {
			b.WriteString(d.Summary + "\n" + d.Detail + "\n")
		}
	}
	b.WriteString(o.Text())
	return b.String()
}
