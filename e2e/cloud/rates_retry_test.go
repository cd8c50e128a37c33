//go:build matrix && torture

package cloud

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/result"
)

// maxAnswers is how often a person answers before the trial counts as wrong. One answer may lead to the next question:
// a token is first unknown, then lacks its secret, and then needs a new approval.
const maxAnswers = 5

// retry takes an interrupted apply to its end.
type retry struct {
	person
	// repeat runs the command again. isChanged reports whether that run has changed a resource.
	repeat func() (o harness.Outcome, isChanged bool)
	// approveAgain is nil for a command without an approval.
	approveAgain func()
	// wantUndisturbed fails the test unless the objects are those of the undisturbed apply.
	wantUndisturbed func()
}

// judge repeats the command, does what each stop advises, and then looks at what exists. Any failure of the test makes
// the trial wrong. It passes its verdict to record, even if the test ends early.
func (r retry) judge(t *testing.T, record func(verdict)) {
	v := verdict{ending: finishedAlone}
	defer func() {
		if t.Failed() {
			v.ending = endedWrong
		}
		t.Logf("the ending: %s", v.ending)
		record(v)
	}()
	o, isChanged := r.repeat()
	for answers := 0; o.Code == result.ExitPerson && answers < maxAnswers && !t.Failed(); answers++ {
		t.Logf("it asks: %s", o)
		if isChanged {
			t.Error("it has changed a resource before its question")
		}
		v.ending, v.causes = finishedAfterAnswer, append(v.causes, causesOf(o)...)
		switch {
		case r.answer(t, o):
		case r.approveAgain != nil && strings.Contains(o.Result.Error.Tail, "plan"):
			r.approveAgain()
		default:
			t.Error("it gives no advice that a person can follow")
		}
		o, isChanged = r.repeat()
	}
	if o.Code == result.ExitDone {
		r.wantUndisturbed()
	}
	if o.Code != result.ExitDone || t.Failed() {
		t.Errorf("the last run: %s", o)
	}
	t.Log(recovered(o))
}

// particulars matches the end of a reason, from its first mention of a candidate or a time.
var particulars = regexp.MustCompile(`(; |, because | at \d).*`)

// causesOf returns the type of each resource that a run asks about, with the reason.
func causesOf(o harness.Outcome) (causes []string) {
	for _, r := range o.Result.Error.Resources {
		causes = append(causes, address.Type(r.Address)+": "+particulars.ReplaceAllString(r.Summary, ""))
	}
	if causes == nil {
		return []string{"a stop of the kind " + string(o.Result.Error.Kind)}
	}
	return causes
}

// useDefaults takes back the setting with which the harness shortens the wait before a search.
func (s *site) useDefaults() {
	s.Env = slices.DeleteFunc(s.Env, func(setting string) bool { return strings.HasPrefix(setting, "CAPTF_SEARCH_DELAY=") })
}

// retryOf returns the retry of an apply with these flags, which has this approval, or none if that is nil. writes
// returns how many writes the site's cloud has had.
func (s *site) retryOf(t *testing.T, flags, approved []string, writes func() int) retry {
	r := retry{site: s, lookout: s}
	command := flags
	if approved != nil {
		command = approved
		r.approveAgain = func() {
			s.Must(t, 0, "recover", s.nextJob(t, flags...)...)
			command = s.approve(t, flags...)
		}
	}
	r.repeat = func() (harness.Outcome, bool) {
		before := writes()
		o := s.Run(t, "apply", s.nextJob(t, command...)...)
		return o, writes() > before
	}
	return r
}
