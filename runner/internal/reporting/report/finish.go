package report

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// End records how the run ended. For a failure it returns the complete error for the log, with secrets masked. That
// error has err, the changes that are unsaved, and at its end the argument last, unless that is empty.
//
// The argument state is the name of the run's state. It is logged on a line of its own, so that the error begins with
// what has happened.
func (r *Report) End(err error, state, last string) error {
	r.saver.settle()
	if err == nil {
		return nil
	}
	f := failure.From(err, r.stop)
	r.doc.Error = r.errorOf(f)
	if state != "" {
		r.console.Info("the run ends with an error", "state", state)
	}
	text := f.Error() + r.savedText() + unsavedText(r.doc.Unsaved, r.doc.Journal != "") + journalText(r.doc.Journal)
	op := cmp.Or(r.doc.Op, "run")
	if f.Step != op { // the error of a step begins with its name
		text = op + ": " + text
	}
	if last != "" {
		text += "; " + last
	}
	return errors.New(r.console.Secrets.String(text))
}

// savedText returns a clause that says that the state is saved, for an apply or a destroy that was stopped and has lost
// nothing. The runtime's own last message warns of data loss even then.
func (r *Report) savedText() string {
	doc := r.cleaned() // it also has what earlier runs have left unsaved
	wasStopped := doc.Error.Kind == result.KindInterrupted && r.stop.Cause() != nil
	changesResources := doc.Error.Step == string(naming.Apply) || doc.Error.Step == string(naming.Destroy)
	isSaved := doc.Unsaved == nil && !doc.StateAstray()
	if !wasStopped || !changesResources || !isSaved {
		return ""
	}
	return "; the state is saved, with every change that has finished: " + cmp.Or(doc.Changes, &result.Changes{}).Summary()
}

// errorOf returns the failure as it appears in the result. It removes secrets from the tail before
// cutting it, because half a secret would not be recognised.
func (r *Report) errorOf(f *failure.Error) *result.Error {
	tail := result.Tail(r.console.Secrets.String(cmp.Or(f.Tail, f.Err.Error())))
	return &result.Error{Kind: f.Kind, Reason: f.Reason, Step: f.Step, Tail: tail, Resources: f.Resources, Cause: r.encodeCause(f.Cause)}
}

// Finish writes the final result after [Report.End], sends the last event, and returns the result.
// The error says that it could not be written.
func (r *Report) Finish() (*result.Result, error) {
	err := r.writeLast()
	r.discardList()
	if e := r.doc.Error; e != nil {
		r.console.Alert("RunFinished", fmt.Sprintf("%s: %s: %s", r.doc.Op, e.Kind, e.Tail))
	} else {
		r.console.Notify("RunFinished", r.doc.Op+": "+r.outcome())
	}
	r.console.Drain(r.stop)
	return r.cleaned(), err
}

// writeLast writes the final result. A result that cannot be written makes the run fail, whatever else it did. A file
// is written at once, and again if the slower [Report.overflow] has stored the full result elsewhere. A stream can take
// only one document, so it is written after overflow.
func (r *Report) writeLast() (err error) {
	stream := r.file != nil && r.file.Stream()
	if !stream {
		err = r.write(false)
	}
	if r.overflow() || stream {
		err = r.write(false)
	}
	if err == nil {
		return nil
	}
	err = fmt.Errorf("%w: the run is over (%s), but its result is lost: name a writable file with --result", err, r.outcome())
	if r.doc.Error == nil {
		r.doc.Error = r.errorOf(failure.New("", "", err))
	}
	return errors.New(r.console.Secrets.String(err.Error()))
}
