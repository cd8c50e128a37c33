package question

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/journal"
)

// Records are where the questions of one stack come from, and where its answers go.
type Records struct {
	Journal   *journal.Handle
	Approvals approval.Handle
}

// Answer is an import by this ID, or a dismissal if that is empty.
type Answer struct {
	To     Question
	Import string
}

// ErrOutdated means that a question is no longer the one that was read.
var ErrOutdated = errors.New("a run or another answer has just changed the question")

// Take stores answers. If one about a create is [ErrOutdated], it stores none.
func (r Records) Take(ctx context.Context, answers ...Answer) error {
	var creates []Answer
	var others []string
	for _, a := range answers {
		if a.To.IsCreate {
			creates = append(creates, a)
		} else {
			others = append(others, a.To.Address)
		}
	}
	var err error
	if len(creates) > 0 {
		err = r.Journal.Update(ctx, func(j *journal.Journal) error { return answerCreates(j, creates) })
	}
	if err != nil || len(others) == 0 {
		return err
	}
	return r.Approvals.Update(ctx, func(l *approval.Ledger) bool { return l.Dismiss(others...) })
}

func answerCreates(j *journal.Journal, answers []Answer) error {
	before := entriesOf(*j)
	for _, a := range answers {
		switch {
		case createKey(before[a.To.Address]) != a.To.Key:
			return ErrOutdated
		case a.Import == "":
			j.Dismiss(func(e journal.Entry) bool { return e.Address == a.To.Address })
		default:
			j.SetImportID(a.To.Address, a.Import)
		}
	}
	return nil
}
