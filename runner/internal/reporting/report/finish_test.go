package report

import (
	"errors"
	"strings"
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

func TestStopThatLosesNothingEndsWithWhatWasSaved(t *testing.T) {
	const saved = "; the state is saved, with every change that has finished: "
	for name, c := range map[string]struct {
		step string
		doc  result.Result
		want string
	}{
		"two creates":   {"apply", result.Result{Changes: &result.Changes{Add: 2}}, saved + "2 added, 0 changed, 0 destroyed"},
		"no change yet": {"apply", result.Result{}, saved + "no changes"},
		"no signal":     {"apply", result.Result{}, ""},
		"during init":   {"init", result.Result{}, ""},
		"unsaved":       {"apply", result.Result{Unsaved: &result.Unsaved{Count: 1}}, ""},
		"rescued":       {"apply", result.Result{State: &result.State{Saved: result.SavedRescued}}, ""},
	} {
		stopped := &failure.Error{Kind: result.KindInterrupted, Step: c.step, Err: errors.New("stopped")}
		r := newReport(c.doc)
		if name != "no signal" {
			r.stop.Request(stopped.Err)
		}
		text := r.End(stopped, "", "").Error()
		if strings.Contains(text, saved) != (c.want != "") || !strings.HasSuffix(text, c.want) {
			t.Errorf("%s: got %q, want it to end with %q", name, text, c.want)
		}
	}
}
