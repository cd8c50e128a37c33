package follow

import (
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/launch/cli/internal/display"
	"github.com/captf/captf-runner/runner/launch/cli/internal/request"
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
	failed := launch.Run{Outcome: &launch.Outcome{
		Verdict: launch.Failed, Reason: "provider", Message: cause, Result: &result.Result{Error: &result.Error{Tail: cause}},
	}}
	for log, last := range map[string]string{"": cause, "Error: " + cause + "\ncaptf-runner: apply: kubernetes backend: apply: exit 1 (provider): " + advice + "\n": advice} {
		var screen strings.Builder
		f := &follower{Env: Env{Screen: &display.Screen{Err: &screen, Captf: func() string { return "captf" }}}, log: &podLog{out: &screen}, request: &request.Request{Object: &request.Object{}}}
		f.log.copy(io.NopCloser(strings.NewReader(log)))
		f.printEnd(failed)
		f.log.close()
		if text := screen.String(); strings.Count(text, cause) != 1 || strings.Count(text, last) != 1 || !strings.HasSuffix(text, "Failed (provider): "+last+"\n") || strings.Contains(text, "backend") {
			t.Errorf("with the log %q it prints\n%s", log, text)
		}
	}
}
