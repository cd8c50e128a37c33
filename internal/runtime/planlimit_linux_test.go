package runtime

import (
	"io"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/internal/proc"
)

// A runtime that still needs a processor may not have acted on its signal yet.
func TestPlanLimitHoldsUpABusyRuntime(t *testing.T) {
	for name, tt := range map[string]struct {
		script string
		held   time.Duration
	}{
		"busy": {"echo; while :; do :; done", noticeTime},
		"idle": {"echo; read line", signalPause},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), "sh", "-c", tt.script)
			_, _ = cmd.StdinPipe()
			started, _ := cmd.StdoutPipe()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = cmd.Wait() })
			_, _ = started.Read(make([]byte, 1))
			for end := time.Now().Add(time.Minute); name == "idle" && proc.IsBusy(cmd.Process.Pid) && time.Now().Before(end); {
				time.Sleep(time.Millisecond)
			}
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				l := &planLimit{to: io.Discard, widen: func() {}, exceeded: func() {}, cmd: cmd}
				_, _ = l.Write([]byte(`{"change":{"action":"create"},"type":"planned_change"}` + "\n"))
				if held := time.Since(start); held != tt.held {
					t.Errorf("held up for %s, want %s", held, tt.held)
				}
			})
		})
	}
}
