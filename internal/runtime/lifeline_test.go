package runtime

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// asRunner makes this test binary act as a runner that another test kills. Its child writes to the
// directory named in this variable.
const asRunner = "TEST_AS_RUNNER"

func TestChildOfAKilledRunner(t *testing.T) {
	if dir := os.Getenv(asRunner); dir != "" {
		// The script never sleeps, so that two signals in a row cannot merge into one. It is ready
		// once the runner has copied its PID: the lifeline is then tied, and the pipe is empty.
		const child = `trap 'echo interrupted >>log; head -c 200000 /dev/zero; echo one line too many; echo and one >&2' INT
			echo $$; until [ -s log ]; do :; done; i=0; while [ $i -lt 50000 ]; do i=$((i+1)); done; echo saved >>log`
		ready, err := os.Create(filepath.Join(dir, "ready"))
		if err != nil {
			t.Fatal(err)
		}
		p := shell(child)
		p.Dir, p.Stdout = dir, ready
		_, err = p.Run(t.Context(), NewStop(time.Minute))
		t.Fatalf("the runner outlived its child: %v", err)
	}
	for range 5 { // the outcome may depend on the order in which a dying process ends its threads
		dir := t.TempDir()
		runner := exec.Command(os.Args[0], "-test.run=^TestChildOfAKilledRunner$")
		runner.Env = append(os.Environ(), asRunner+"="+dir)
		if err := runner.Start(); err != nil {
			t.Fatal(err)
		}
		awaitText(t, filepath.Join(dir, "ready"), "\n")
		child := pidIn(t, filepath.Join(dir, "ready"))
		_ = runner.Process.Kill()
		_ = runner.Wait()
		t.Cleanup(func() {
			if t.Failed() { // otherwise it would loop forever
				_ = syscall.Kill(child, syscall.SIGKILL)
			}
		})
		if got, want := awaitText(t, filepath.Join(dir, "log"), "saved"), "interrupted\nsaved\n"; got != want {
			t.Fatalf("the child of a killed runner wrote %q, want %q", got, want)
		}
	}
}

// awaitText waits until a file contains the text, and returns the whole file.
func awaitText(t *testing.T, path, text string) string {
	t.Helper()
	var data []byte
	for range 6000 {
		data, _ = os.ReadFile(path)
		if strings.Contains(string(data), text) {
			return string(data)
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatalf("%s never had %q, only %q", path, text, data)
	return ""
}
