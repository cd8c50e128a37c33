package recovery

import (
	"errors"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/runtime"
)

func TestEndOfAWait(t *testing.T) {
	showing := func(a, b provider.Phase) importPlan {
		return importPlan{statuses: map[string]provider.Status{"t.a": {Phase: a}, "t.b": {Phase: b}}}
	}
	busy := showing(provider.Busy, provider.Ready)
	ready := showing(provider.Ready, provider.Ready)
	unanswered := showing(provider.Unanswered, provider.Ready)
	behindBusy := showing(provider.Unanswered, provider.Busy)
	failed := importPlan{errors: []runtime.Diagnostic{{Summary: "503"}}}
	gone := importPlan{errors: failed.errors, notFound: map[string]bool{"t.a": true}}
	for name, tt := range map[string]struct {
		looks []importPlan
		apart time.Duration
		want  error // of the last look, which has to be the first that ends the wait
	}{
		"ready":                        {looks: []importPlan{busy, busy, ready}},
		"another status":               {looks: []importPlan{busy, showing(provider.Unread, provider.Failed)}},
		"gone":                         {looks: []importPlan{busy, gone}},
		"an import that never worked":  {looks: []importPlan{failed}},
		"some failed reads":            {looks: []importPlan{unanswered, unanswered, busy, failed, failed, failed, ready}},
		"failed while another is busy": {looks: []importPlan{behindBusy, behindBusy, behindBusy, behindBusy, ready}},
		"reads keep failing":           {looks: []importPlan{busy, failed, failed, failed, failed}, want: errReadsFail},
		"busy for an hour":             {looks: []importPlan{busy, busy, busy}, apart: 31 * time.Minute, want: errWaitedTooLong},
		"ready after an hour":          {looks: []importPlan{busy, ready}, apart: 2 * time.Hour},
	} {
		w := newWait(map[string]bool{"t.a": true, "t.b": true}, began.Add(cloudWait))
		for i, p := range tt.looks {
			open, err := w.see(p, began.Add(time.Duration(i)*tt.apart))
			ends := len(open) == 0 || err != nil
			if ends != (i == len(tt.looks)-1) || (ends && !errors.Is(err, tt.want)) {
				t.Errorf("%s: look %d leaves %q, %v", name, i, open, err)
			}
		}
	}
}

func TestAWaitSpeaksOfAChangeAndOnceAMinute(t *testing.T) {
	w := newWait(nil, time.Time{})
	for _, tt := range []struct {
		second int
		status string
		want   bool
	}{{0, "a", true}, {30, "a", false}, {40, "b", true}, {99, "b", false}, {100, "b", true}} {
		if got := w.isNews(tt.status, began.Add(time.Duration(tt.second)*time.Second)); got != tt.want {
			t.Errorf("%+v: %t", tt, got)
		}
	}
}
