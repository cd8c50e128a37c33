package operation

import (
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/recovery/replay"
)

// recordedEvents returns the events of a recording as the runner reads them.
func recordedEvents(t testing.TB, r replay.Recording) []runtime.Event {
	t.Helper()
	cat, err := runtime.New([]string{"cat"}, t.TempDir(), runtime.Environ{}, runtime.NewStop(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	var events eventList
	if _, _, err := cat.RunInput(t.Context(), nil, strings.NewReader(r.Events), &events); err != nil {
		t.Fatal(err)
	}
	return events
}

type eventList []runtime.Event

func (l *eventList) Event(e runtime.Event, _ *runtime.Output) { *l = append(*l, e) }
func (*eventList) Text(string)                                {}
