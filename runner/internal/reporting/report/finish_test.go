package report

import (
	"errors"
	"testing"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

func TestErrorBeginsWithWhatHappened(t *testing.T) {
	for step, want := range map[string]string{"": "apply: no quota", "apply": "apply: no quota", "init": "apply: init: no quota"} {
		failed := failure.New(result.ReasonQuota, step, errors.New("no quota"))
		err := newReport(result.Result{Op: "apply"}).End(failed, "kubernetes backend, Secret a/b", "")
		if err.Error() != want {
			t.Errorf("got %q, want %q", err, want)
		}
	}
}

func TestInterruptedRunIsRepeatedOnlyIfNothingIsLost(t *testing.T) {
	const again = "interrupted; run the same command again to go on"
	unsaved := &result.Unsaved{Count: 1}
	for _, c := range []struct {
		doc  result.Result
		want string
	}{
		{result.Result{}, again},
		{result.Result{Unsaved: unsaved, Journal: "journal.json"}, again},
		{result.Result{Unsaved: unsaved}, "interrupted"},
		{result.Result{State: &result.State{Saved: result.SavedLost}}, "interrupted"},
	} {
		c.doc.Error = &result.Error{Kind: result.KindInterrupted}
		got := newReport(c.doc).outcome()
		if got != c.want {
			t.Errorf("%+v: got %q, want %q", c.doc, got, c.want)
		}
	}
}
