// Package preflight has the checks before a run, as one table of pure functions. A caller asks [Run.Needs] which facts
// to read, and gives them to [Check]. Launchers do so before they create a Job. A runner with --stack does so once it
// holds the Lease that lets one run of a stack work at a time.
//
// A plain Job is a standalone Job, which no launcher has created. A twin is another state of the namespace that manages
// some of the same resources. A state is forgotten once captf state forget has removed it and left its resources.
package preflight

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
)

// Starter says who has started a run. Each rule applies only to some starters.
type Starter int

const (
	Launch Starter = iota
	Controller
	// PlainJob is a standalone Job, whose runner has the flag --stack.
	PlainJob
	// Queue is a Job queue that has suspended and resumed a launcher's Job. That starts a second pod without the
	// launcher's checks.
	Queue
)

// Run is a run that is about to start.
type Run struct {
	By    Starter
	Stack naming.Object
	Op    naming.Op
	Scope naming.Scope
	// Approved is true if the run was given the hash of an approved plan. Asks is true if the run shows its own plan,
	// and waits for a person to approve it.
	Approved, Asks bool
	// OwnBackend is true if the run's root module configures its own backend.
	OwnBackend bool
	// Captf is how the commands that messages suggest begin, such as "captf".
	Captf string
}

// Facts holds what the caller has read for the rules. A field that has its zero value lets its rule pass.
type Facts struct {
	// Lost is the error of copies.Store.CheckMissing or CheckReplaced, if it says that the state is lost or replaced.
	// It is never an error of the API server.
	Lost      error
	Twin      *Twin
	Custody   Custody
	Forgotten Forgotten
	// Unclaimed is true if the stack has only the empty state that a terraform_remote_state data source creates when it
	// finds no state. A run that passes the checks has to give that empty state the stack's labels.
	Unclaimed bool
}

// Rule identifies one of the checks.
type Rule int

// The rules, in the order in which [Check] applies them.
const (
	LostState Rule = iota
	SharedObjects
	ControllersState
	LaunchersState
	ForgottenName
	RepeatedReplace
)

// Finding is a refusal or a warning, with the rule that has raised it.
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

// table lists each rule with the starters and the runs to which it applies. TestEveryRuleForEveryStarter says why a
// rule does not apply to the other starters.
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

// createsOrPlansTo reports whether the run is an apply or a plan that may create resources. It is false for a root
// module with its own backend, because a state is often forgotten in order to move it to such a backend.
func (r Run) createsOrPlansTo() bool {
	return (r.Op == naming.Apply || r.Op == naming.Plan) && !r.Scope.Destroy && !r.OwnBackend
}

// ReplacesUnapproved reports whether the run is an apply with --replace and without an approval. A second attempt at
// such a run would replace the same resources again.
func (r Run) ReplacesUnapproved() bool {
	return r.Op == naming.Apply && len(r.Scope.Replace) > 0 && !r.Approved && !r.Asks
}

func checkReplace(Run, Facts) (string, bool) {
	return "--replace without an approval could replace an object twice, so first check which have been replaced", true
}
