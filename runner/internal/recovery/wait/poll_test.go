package wait

import (
	"errors"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

type attributes = object.Attributes

var began = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func TestEndOfAWait(t *testing.T) {
	showing := func(a, b provider.Phase) Look {
		return Look{Statuses: map[string]provider.Status{"t.a": {Phase: a}, "t.b": {Phase: b}}}
	}
	busy := showing(provider.Busy, provider.Ready)
	ready := showing(provider.Ready, provider.Ready)
	unanswered := showing(provider.Unanswered, provider.Ready)
	behindBusy := showing(provider.Unanswered, provider.Busy)
	failed := Look{Missed: map[string]bool{"t.a": true, "t.b": true}}
	gone := Look{Missed: map[string]bool{"t.b": true}}
	for name, tt := range map[string]struct {
		looks []Look
		apart time.Duration
		want  error // of the last look, which has to be the first that ends the wait
	}{
		"ready":                        {looks: []Look{busy, busy, ready}},
		"another status":               {looks: []Look{busy, showing(provider.Unread, provider.Failed)}},
		"gone":                         {looks: []Look{busy, gone}},
		"an import that never worked":  {looks: []Look{failed}},
		"some failed reads":            {looks: []Look{unanswered, unanswered, busy, failed, failed, failed, ready}},
		"failed while another is busy": {looks: []Look{behindBusy, behindBusy, behindBusy, behindBusy, ready}},
		"reads keep failing":           {looks: []Look{busy, failed, failed, failed, failed}, want: errReadsFail},
		"busy for an hour":             {looks: []Look{busy, busy, busy}, apart: 31 * time.Minute, want: errWaitedTooLong},
		"ready after an hour":          {looks: []Look{busy, ready}, apart: 2 * time.Hour},
	} {
		w := newPoll(map[string]bool{"t.a": true, "t.b": true}, began.Add(cloudWait))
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
	w := newPoll(nil, time.Time{})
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
