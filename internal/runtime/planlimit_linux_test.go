//go:build !portable

package runtime

import (
	"io"
	"os"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/internal/proc"
)

// A runtime that still needs a processor may not have acted on its signal yet. One that has missed it begins its changes,
// and the journal must not learn of those late.
func TestPlanLimitHoldsUpABusyRuntime(t *testing.T) {
	const busy, announced = "echo; while :; do :; done", `{"change":{"action":"create"},"type":"planned_change"}` + "\n"
	for name, tt := range map[string]struct {
		script, unread string
		held           time.Duration
	}{
		"busy":                 {busy, announced, noticeTime},
		"idle":                 {"echo; read line", announced, signalPause},
		"past its plan":        {busy, announced + "\x1b[1mPlan:\x1b[0m 2 to add", signalPause},
		"a saved plan applies": {busy, announced + `{"type":"apply_start"}`, signalPause},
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
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			_, _ = w.WriteString(tt.unread)
			w.Close()
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				l := &planLimit{to: io.Discard, pipe: r, exceeded: func() {}, cmd: cmd}
				_, _ = l.Write([]byte(announced))
				if held := time.Since(start); held != tt.held {
					t.Errorf("held up for %s, want %s", held, tt.held)
				}
			})
			if left, _ := io.ReadAll(r); string(left) != tt.unread {
				t.Errorf("the pipe holds %q, want %q", left, tt.unread)
			}
		})
	}
}
