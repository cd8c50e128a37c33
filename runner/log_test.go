package runner

import (
	"fmt"
	"testing"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/result"
)

func TestRunOnSomebodyElsesStackKeepsAndPrunesNoLog(t *testing.T) {
	for name, row := range map[string]struct {
		isOthers, lacksRoot bool
		exit                int
	}{
		"refused":                       {isOthers: true, exit: result.ExitUsage},
		"failed before it was refused":  {isOthers: true, lacksRoot: true, exit: result.ExitUsage},
		"admitted":                      {exit: reachedInit},
		"failed before it was admitted": {lacksRoot: true, exit: result.ExitUsage},
	} {
		r := newRecordedRun(t)
		r.options.KeepLog = true
		for i := range history.MaxLogs {
			r.Put("secrets", fakeapi.Object{ObjectMeta: history.LogMeta(r.suffix, history.Run{UID: fmt.Sprint(i)})})
		}
		if row.isOthers {
			r.Put("secrets", launchedRoot("captf-applied-"+r.suffix))
		}
		if row.lacksRoot {
			r.options.Root += "/missing"
		}
		s := r.ends(row.exit)
		kept, pruned := r.Has("secrets/"+history.LogName(s.standalone.ID)), !r.Has("secrets/"+history.LogName("0"))
		if kept == row.isOthers || pruned == row.isOthers {
			t.Errorf("%s: its log is kept: %t, the oldest is pruned: %t", name, kept, pruned)
		}
	}
}

// A pod that is killed saves nothing at its end.
func TestLogOfAStackIsSavedFromItsTurnOn(t *testing.T) {
	r := newRecordedRun(t)
	r.options.KeepLog = true
	s := r.newSetup(Host{})
	must(t, s.prepare(t.Context()))
	s.wire(t.Context())
	_ = s.initBackend(t.Context())
	s.close()
	if !r.Has("secrets/" + history.LogName(s.standalone.ID)) {
		t.Error("no log is saved before the result")
	}
}
