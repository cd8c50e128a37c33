// Package preflight has the checks before a run, as one table of pure functions. A caller asks [Run.Needs] which facts
// to read, and gives them to [Check]. Launchers do so before they create a Job, and the runner once it has its turn.
package preflight

import (
	"slices"

	"github.com/captf/captf-runner/internal/state/twin"
	"github.com/captf/captf-runner/runner/naming"
)

// Starter is who has started a run.
type Starter int

const (
	Launch Starter = iota
	Controller
	// PlainJob is a runner with --stack.
	PlainJob
	// Queue has started another pod for the Job of a launcher, which was not asked.
	Queue
)

// Run is a run that is about to start.
type Run struct {
	By    Starter
	Stack naming.Object
	Op    naming.Op
	Scope naming.Scope
	// Approved is true if the run has the hash of a plan, and Asks if it waits for an answer to its own.
	Approved, Asks bool
	// OwnBackend is true if its root has a backend of its own.
	OwnBackend bool
	// Captf is how the commands in advice begin.
	Captf string
}

// Facts has what was read for each rule. The zero value of a field passes.
type Facts struct {
	// Lost is the error of copies.Store.CheckMissing or CheckReplaced, if that has a reason.
	Lost      error
	Twin      *twin.Twin
	Custody   Custody
	Forgotten Forgotten
	// Unclaimed is true if there is only the empty state that a reader has left. A run that passes has to claim it.
	Unclaimed bool
}

// Rule names a row of the table.
type Rule int

// The rules, in their order.
const (
	LostState Rule = iota
	SharedObjects
	ControllersState
	LaunchersState
	ForgottenName
	RepeatedReplace
)

// Finding is what a rule has to say about a run.
type Finding struct {
	Rule Rule
	Text string
}

type row struct {
	rule     Rule
	starters []Starter
	concerns func(Run) bool
	// check returns an empty text if the run passes.
	check func(Run, Facts) (text string, refuses bool)
}

// table has the rules. TestEveryRuleForEveryStarter says why each starter is missing where it is.
var table = []row{
	{LostState, []Starter{PlainJob}, Run.buildsOnState, checkLost},
	{SharedObjects, []Starter{Launch, Controller, PlainJob}, Run.destroysOrPlansTo, checkTwin},
	{ControllersState, []Starter{PlainJob}, Run.mayChange, checkController},
	{LaunchersState, []Starter{PlainJob}, Run.mayChange, checkLauncher},
	{ForgottenName, []Starter{Launch, Controller, PlainJob}, Run.createsOrPlansTo, checkForgotten},
	{RepeatedReplace, []Starter{Queue}, Run.ReplacesUnapproved, checkReplace},
}

func (r row) appliesTo(run Run) bool { return slices.Contains(r.starters, run.By) && r.concerns(run) }

// Needs reports whether a rule applies to the run, so that its facts have to be read.
func (r Run) Needs(rule Rule) bool {
	return slices.ContainsFunc(table, func(row row) bool { return row.rule == rule && row.appliesTo(r) })
}

// Check returns the first refusal, or else all warnings.
func Check(run Run, facts Facts) (refusal *Finding, warnings []Finding) {
	for _, row := range table {
		if !row.appliesTo(run) {
			continue
		}
		text, refuses := row.check(run, facts)
		found := Finding{Rule: row.rule, Text: text}
		switch {
		case text == "":
		case refuses:
			return &found, nil
		default:
			warnings = append(warnings, found)
		}
	}
	return nil, warnings
}

func (r Run) buildsOnState() bool { return r.Op != naming.Restore }

func (r Run) destroysOrPlansTo() bool { return r.Op == naming.Destroy || r.Scope.Destroy }

func (r Run) mayChange() bool { return r.Op != naming.Plan && r.Op != naming.Drift }

// createsOrPlansTo leaves out a root with a backend of its own, which is where a forgotten state is meant to go.
func (r Run) createsOrPlansTo() bool {
	return (r.Op == naming.Apply || r.Op == naming.Plan) && !r.Scope.Destroy && !r.OwnBackend
}

// ReplacesUnapproved reports whether a second attempt at the run would replace its objects again.
func (r Run) ReplacesUnapproved() bool {
	return r.Op == naming.Apply && len(r.Scope.Replace) > 0 && !r.Approved && !r.Asks
}

func checkReplace(Run, Facts) (string, bool) {
	return "--replace without an approval could replace an object twice, so first check which have been replaced", true
}
