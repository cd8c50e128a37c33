package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

func TestOneLine(t *testing.T) {
	if got, want := oneLine("refused\n\n  To retry:\n\n    push\n"), "refused; To retry:; push"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnErrorIsToldOnce(t *testing.T) {
	const cause, advice = "no quota", "a provider refused or failed"
	failed := launch.Run{Outcome: &launch.Outcome{
		Verdict: launch.Failed, Reason: "provider", Message: cause, Result: &result.Result{Error: &result.Error{Tail: cause}},
	}}
	for log, last := range map[string]string{"": cause, "Error: " + cause + "\ncaptf-runner: apply: kubernetes backend: apply: exit 1 (provider): " + advice + "\n": advice} {
		var screen strings.Builder
		f := &follower{Env: Env{Err: &screen}, log: &podLog{out: &screen}}
		f.log.copy(io.NopCloser(strings.NewReader(log)))
		f.printEnd(failed)
		f.log.close()
		if text := screen.String(); strings.Count(text, cause) != 1 || strings.Count(text, last) != 1 || !strings.HasSuffix(text, "Failed (provider): "+last+"\n") || strings.Contains(text, "backend") {
			t.Errorf("with the log %q it prints\n%s", log, text)
		}
	}
}

func TestBackupIsNoUndoAfterAnotherWrite(t *testing.T) {
	for want, all := range map[bool][]*result.Result{
		true:  {nil, {Recovery: &result.Recovery{Pushed: true}}, {Recovery: &result.Recovery{Mended: true}}, {Lock: &result.Lock{Who: "another"}}},
		false: {{}, {Lock: &result.Lock{}}, {Recovery: &result.Recovery{Unknown: 1}}},
	} {
		for _, r := range all {
			if writtenBeforeEdit(r) != want {
				t.Errorf("%+v: want %v", r, want)
			}
		}
	}
}
