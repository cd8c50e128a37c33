package follow

import (
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// If a pod has ended but its log has not, for example because the node is gone, reading the log is
// given up.
func TestDrainOfALogWithoutEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan struct{})
		l := &podLog{pod: "p", ended: ended, cancel: sync.OnceFunc(func() { close(ended) })}
		l.drain(t.Context(), launch.Run{})
		if l.running() {
			t.Error("it is still followed")
		}
	})
}

func TestAnErrorIsToldOnce(t *testing.T) {
	const cause, advice = "no quota", "a provider refused or failed"
	const runEnds = `time=2026-01-01T00:00:00Z level=INFO msg="the run ends with an error" state="kubernetes backend, Secret a/b"`
	failed := launch.Run{Outcome: &launch.Outcome{
		Verdict: launch.Failed, Reason: "provider", Message: cause, Result: &result.Result{Error: &result.Error{Tail: cause}},
	}}
	for log, last := range map[string]string{"": cause, "Error: " + cause + "\n" + runEnds + "\ncaptf-runner: apply: kubernetes backend: apply: exit 1 (provider): " + advice + "\n": advice} {
		var screen strings.Builder
		f := &follower{Screen: &display.Screen{Err: &screen, Captf: func() string { return "captf" }}, log: &podLog{out: &screen}, request: &request.Request{Object: &request.Object{}}}
		f.log.copy(io.NopCloser(strings.NewReader(log)))
		f.printEnd(failed)
		f.log.close()
		if text := screen.String(); strings.Count(text, cause) != 1 || strings.Count(text, last) != 1 || !strings.HasSuffix(text, "Failed (provider): "+last+"\n") || strings.Contains(text, "backend") {
			t.Errorf("with the log %q it prints\n%s", log, text)
		}
	}
}

func TestLogShowsWhetherItsPodWasStopped(t *testing.T) {
	const stop = `level=WARN msg="asked to stop: the running step ends its work and saves the state"` + "\n"
	for log, want := range map[string]bool{stop + "Error: no quota\n": true, "Error: no quota\n": false, "a.b: " + stop: false} {
		l := &podLog{out: io.Discard}
		l.copy(io.NopCloser(strings.NewReader(log)))
		if l.wasAskedToStop != want {
			t.Errorf("want %v for the log %q", want, log)
		}
		l.turnTo("next")
		if l.wasAskedToStop {
			t.Error("the stop of one pod counts for the next")
		}
	}
}
