package advice

import (
	"cmp"
	"strings"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/shell"
)

// Question asks a person what has become of a resource that an earlier run was creating, because the recovery cannot
// decide that.
type Question struct {
	cause.Object
	// Exists is true if the create is known to have made an object.
	Exists bool
	// DismissalNeedsPlan is true if the approval does not cover another create.
	DismissalNeedsPlan bool
}

// ListRights comes before the questions of a run with [cause.Stop.ListFailed].
const ListRights = "the provider needs the rights to list these kinds and, unless it uses the Job's own account, customresourcedefinitions (see deploy/list-crds.yaml); " +
	"with them, the same command may finish"

// Undeclared is the reason for a question with [cause.Object.Undeclared].
const Undeclared = "the root module lacks this address: first run the operation recover with the killed run's root module and variables, or put it back for one run"

// UndeclaredUnderWrap is [Undeclared] for a script, which has no operation recover.
const UndeclaredUnderWrap = "the root module lacks this address: first run a plan with -out on the killed run's root module and variables, or put it back for one run"

// Rejection says what follows if a person rejects a candidate. It must not advise a delete, because the object is then
// somebody else's.
const Rejection = "a rejection is final, and leaves the object alone; " +
	"if the name is taken, the create fails until you choose another, or add an import block"

// Answer is one way to settle a question.
type Answer struct {
	Text string
	// Alone, if set, replaces Text in the runner's log. It is needed where Text only makes sense after the question's
	// statement, which the log does not have.
	Alone string
	// Brief, if set, is a shorter form of Text for places with little room.
	Brief string
	// Flags are those of `captf state recover`, quoted for a shell. An answer without flags is to untaint the object.
	Flags string
}

// Statement returns the clause that says what has happened to the resource. The parameter why is the run's own
// explanation, and may be empty. It is added in brackets, unless the provider cannot import the resource.
func (q Question) Statement(why string) string {
	if q.Kind == cause.LostSecret {
		why = cmp.Or(why, "an import cannot read its "+q.Attribute)
	}
	if q.Undeclared {
		why = Undeclared
	}
	why = Aside(cmp.Or(why, q.Doubt))
	switch {
	case q.NoImport:
		return "the provider cannot import " + q.Address + ". " + dismissingCreates
	case q.Kind == cause.HalfMade:
		return "the create of " + q.Address + " was interrupted, and the state has the object" + why
	case q.Kind == cause.LostSecret:
		return "a secret of " + q.Address + " was lost" + why
	case q.Exists:
		return "an earlier run has created " + q.Address + ", and the state lacks it" + why
	}
	return "the create of " + q.Address + " was interrupted, so look for its object" + why
}

// dismissingCreates says what dismissing does for a resource that cannot be imported. It advises a delete only if there
// would be two objects: creating a grant or a label again does no harm, but deleting it would.
const dismissingCreates = "Dismissing creates it again. If that would make a second object, delete the first"

// OffersImport reports whether an import is among the [Question.Answers].
func (q Question) OffersImport() bool {
	return q.Kind != cause.HalfMade && !q.NoImport && !q.Undeclared
}

// Answers returns all ways to settle the question.
func (q Question) Answers() []Answer {
	switch {
	case q.NoImport:
		only := q.dismissal("dismiss it")
		only.Alone = only.Text + ". " + dismissingCreates
		return []Answer{only}
	case q.Undeclared:
		return []Answer{q.dismissal("or, if no such object exists, dismiss it")}
	case q.Kind == cause.HalfMade && q.Tainted:
		return []Answer{{Text: "once it works, keep it"}, q.dismissal("to have an apply make a new one instead, dismiss it")}
	case q.Kind == cause.HalfMade:
		return []Answer{q.dismissal("once it works, dismiss the question")}
	case q.Kind == cause.LostSecret:
		const renew = "to get a new secret, delete the object, and "
		anew := q.dismissal(renew + "dismiss it")
		anew.Alone = renew + "then run"
		return []Answer{anew, q.importWithoutSecret()}
	case q.Exists:
		return append(q.imports("to keep the object"), q.dismissal("once it is gone, dismiss it"))
	}
	reject := "dismiss it"
	if len(q.Candidates) > 0 {
		reject = "run this to reject " + strings.Join(q.Candidates, " and ") + Aside(Rejection)
	}
	const madeNone = "if the run has made none"
	dismissal := q.dismissal(madeNone + ", " + reject)
	dismissal.Brief = madeNone
	return append(q.imports("if the run has made it"), dismissal)
}

func (q Question) dismissal(text string) Answer {
	if q.DismissalNeedsPlan {
		text += ", which needs a new approval"
	}
	return Answer{Text: text, Flags: "--dismiss " + shell.Quote(q.Address)}
}

// imports returns an answer with --import for each candidate, or one that asks for the ID if there is no candidate.
// Each answer's text begins with the given condition, such as "if the run has made it".
func (q Question) imports(when string) (answers []Answer) {
	if len(q.Candidates) == 0 {
		answer := q.importByHand(when + ", import it")
		answer.Brief = when + ", give its ID"
		return []Answer{answer}
	}
	for _, id := range q.Candidates {
		answer := q.importOf(id, when+", run this to accept "+id)
		answer.Brief = when
		answers = append(answers, answer)
	}
	return answers
}

func (q Question) importWithoutSecret() Answer {
	const text = "or accept it without its secret"
	answer := q.importByHand(text)
	if len(q.Candidates) > 0 {
		answer = q.importOf(q.Candidates[0], text+" as "+q.Candidates[0])
	}
	answer.Alone = "to accept the object without its " + q.Attribute
	return answer
}

func (q Question) importOf(id, text string) Answer {
	return Answer{Text: text, Flags: "--import " + shell.Quote(q.Address+"="+id)}
}

// importByHand returns an answer whose command takes the import ID from the shell variable IMPORT_ID. A shell refuses
// the command while that is not set.
func (q Question) importByHand(text string) Answer {
	return Answer{Text: text + ", with the ID that its provider documents", Flags: "--import " + shell.Quote(q.Address) + `="${IMPORT_ID?}"`}
}
