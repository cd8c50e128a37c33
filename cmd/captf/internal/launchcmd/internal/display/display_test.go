package display

import (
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

func TestMissingFileNamesInclude(t *testing.T) {
	const wrapped = "Invalid value for \"path\" parameter: no file\nexists at \"../notes/a.txt\"; this function works only with files"
	if !strings.Contains(adviceFor(wrapped), "--include") || adviceFor("Error: no such bucket") != "" {
		t.Errorf("the advice is %q", adviceFor(wrapped))
	}
}

func TestRunnersCommandsGoToTheChosenCluster(t *testing.T) {
	var said strings.Builder
	s := Screen{Err: &said, Captf: func() string { return "captf --context prod" }}
	refusal := launch.Outcome{Verdict: launch.Failed, Reason: "usage", Message: "`captf state pull --suffix x`, and then `captf state forget --suffix x`"}
	s.End(Ending{Run: launch.Run{Outcome: &refusal}})
	if !strings.Contains(said.String(), "`captf --context prod state pull --suffix x`, and then `captf --context prod state forget --suffix x`") {
		t.Errorf("it says %s", &said)
	}
}
