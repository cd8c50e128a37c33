package runtime

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// asStarter makes this test binary act as a runner that is killed while it starts its child.
const asStarter = "TEST_AS_STARTER"

// TestRunnerKilledAsItsChildStarts kills runners within the first milliseconds of their child. A
// child can only be tied to the lifeline once it exists. If the runner dies before that, the child
// gets no signal and must end normally. No child may get two signals, and none may be left running.
func TestRunnerKilledAsItsChildStarts(t *testing.T) {
	if dir := os.Getenv(asStarter); dir != "" {
		// The script gives a signal half a second to arrive. It prints nothing, since the runner
		// may be gone.
		p := shell(`trap 'echo interrupted >>log' INT; echo started >>log; for i in 1 2 3 4 5; do sleep 0.1; done; echo saved >>log`)
		p.Dir = dir
		_, _ = os.Stdout.WriteString("starting\n")
		_, _ = p.Run(t.Context(), NewStop(time.Minute))
		return
	}
	outcomes := map[string]int{}
	const kills = 30
	dirs := make([]string, kills)
	for i := range dirs {
		dirs[i] = t.TempDir()
		killStarter(t, dirs[i], time.Duration(i)*150*time.Microsecond)
	}
	time.Sleep(500 * time.Millisecond) // a busy machine may start a child late, which must not count as never started
	for _, dir := range dirs {
		outcomes[outcomeOf(t, dir)]++
	}
	// On a busy machine, it takes longer until a child is tied to the lifeline.
	for after := 10 * time.Millisecond; outcomes[toldOnce] == 0 && after < 10*time.Second; after *= 2 {
		dir := t.TempDir()
		killStarter(t, dir, after)
		outcomes[outcomeOf(t, dir)]++
	}
	t.Logf("children: %v", outcomes)
	if outcomes[toldOnce] == 0 {
		t.Error("no child was told, so the test shows nothing")
	}
}

const toldOnce = "told once"

// outcomeOf waits for the child that writes to dir, and returns what happened to it.
func outcomeOf(t *testing.T, dir string) string {
	t.Helper()
	if !exists(filepath.Join(dir, "log")) {
		return "never started"
	}
	switch log := awaitText(t, filepath.Join(dir, "log"), "saved"); strings.Count(log, "interrupted") {
	case 0:
		return "told nothing"
	case 1:
		return toldOnce
	default:
		t.Errorf("a child was told more than once: %q", log)
		return "told more than once"
	}
}

// killStarter starts a runner, and kills it this long after it began to start its child.
func killStarter(t *testing.T, dir string, after time.Duration) {
	t.Helper()
	runner := exec.Command(os.Args[0], "-test.run=^TestRunnerKilledAsItsChildStarts$")
	runner.Env = append(os.Environ(), asStarter+"="+dir)
	out, err := runner.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := runner.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(io.LimitReader(out, 9)).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	for begin := time.Now(); time.Since(begin) < after; { // Sleep is not precise enough
	}
	_ = runner.Process.Kill()
	_ = runner.Wait()
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
