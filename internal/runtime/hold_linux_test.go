//go:build linux && !portable

package runtime

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// holdAt returns a process that calls do in the hold after it has printed this text.
func holdAt(t *testing.T, script, printed string, do Hold) (process, *bytes.Buffer) {
	p, out := shell(script), new(bytes.Buffer)
	p.Dir, p.Stdout = t.TempDir(), out
	p.Hold = func(lifted <-chan struct{}, kill func() bool) {
		if out.String() == printed {
			do(lifted, kill)
		}
	}
	return p, out
}

func TestHeldProcessBeginsNothing(t *testing.T) {
	for _, printed := range []string{"", "planned\n"} {
		var p process
		wasHeld := false
		p, out := holdAt(t, "echo planned; echo creating; touch made", printed, func(<-chan struct{}, func() bool) {
			time.Sleep(200 * time.Millisecond)
			wasHeld = !exists(p.Dir + "/made")
		})
		if _, err := p.Run(t.Context(), NewStop(time.Minute)); err != nil || !wasHeld || !exists(p.Dir+"/made") || out.String() != "planned\ncreating\n" {
			t.Errorf("after %q: held %t, printed %q, %v", printed, wasHeld, out, err)
		}
	}
}

func TestHoldLosesNoOutput(t *testing.T) {
	for name, script := range map[string]string{
		"opened again":         `i=0; while [ $i -lt 2000 ]; do echo $i >>/dev/stdout; echo own $i; i=$((i+1)); done`,
		"many lines":           `i=0; while [ $i -lt 20000 ]; do echo $i; i=$((i+1)); done`,
		"a megabyte":           `seq 150000 | dd bs=1M iflag=fullblock status=none`,
		"a background process": `sleep 2 2>/dev/null & echo done`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want, err := exec.Command("sh", "-c", script).Output()
			if err != nil {
				t.Fatal(err)
			}
			p, out := holdAt(t, script, "", nil)
			p.Hold = func(<-chan struct{}, func() bool) {}
			if _, err := p.Run(t.Context(), NewStop(time.Minute)); err != nil || !bytes.Equal(out.Bytes(), want) {
				t.Errorf("%d bytes, want %d: %v", out.Len(), len(want), err)
			}
		})
	}
}

func TestHoldEndsWithItsProcess(t *testing.T) {
	p, _ := holdAt(t, "echo planned; kill -KILL $$", "planned\n", func(lifted <-chan struct{}, kill func() bool) {
		if <-lifted; kill() {
			t.Error("the hold claims to have killed a process that had ended")
		}
	})
	if exit, err := p.Run(t.Context(), NewStop(time.Minute)); err != nil || exit.Signal != syscall.SIGKILL {
		t.Errorf("%+v, %v", exit, err)
	}
}

func TestStopLetsAHeldProcessCatchUp(t *testing.T) {
	stop := NewStop(time.Minute)
	const script = `trap 'echo interrupted; exit 1' INT; echo started; echo output; /bin/echo complete; while :; do sleep 0.05; done`
	p, out := holdAt(t, script, "started\n", func(lifted <-chan struct{}, _ func() bool) {
		stop.Request(io.EOF)
		<-lifted
	})
	if _, err := p.Run(t.Context(), stop); err != nil || out.String() != "started\noutput\ncomplete\ninterrupted\n" {
		t.Errorf("printed %q, %v", out, err)
	}
}

func TestHoldKillsNoWrapperOfARuntime(t *testing.T) {
	const text = "echo planned; echo creating"
	dir := t.TempDir()
	program, script, withExec := filepath.Join(dir, "runtime"), filepath.Join(dir, "terraform"), filepath.Join(dir, "tofu")
	filetest.Put(t, script, "#!/bin/sh\n"+text)
	filetest.Put(t, withExec, "#!/bin/sh\nexec "+program+" -c '"+text+"'")
	if err := os.Symlink("/bin/sh", program); err != nil {
		t.Fatal(err)
	}
	for name, row := range map[string]struct {
		command []string
		kills   bool
	}{
		"the runtime of an image": {[]string{program, "-c", text}, true},
		"a script with exec":      {[]string{"/bin/sh", withExec}, true},
		"a script":                {[]string{"/bin/sh", script}, false},
		"a pipeline":              {[]string{program, "-c", "{ echo planned; sleep 0.3; echo creating; } | cat"}, false},
	} {
		var killed bool
		p, out := holdAt(t, "", "planned\n", func(_ <-chan struct{}, kill func() bool) { killed = kill() })
		p.Command = row.command
		if _, err := p.Run(t.Context(), NewStop(time.Minute)); err != nil || killed != row.kills || strings.Contains(out.String(), "creating") == killed {
			t.Errorf("%s: killed %t, printed %q, %v", name, killed, out, err)
		}
	}
}

// asStalledRunner makes this test binary act as a runner with a small pipe, which another test kills.
const asStalledRunner = "TEST_AS_STALLED_RUNNER"

func TestChildWithASmallPipeOutlivesItsRunner(t *testing.T) {
	if kind := os.Getenv(asStalledRunner); kind != "" {
		p := shell(`trap 'head -c 200000 /dev/zero && echo saved >>log; exit' INT; echo $$; while :; do sleep 0.05; done`)
		p.Stdout = &planLimit{to: os.Stdout, left: 1}
		if kind == "hold" {
			p.Stdout, p.Hold = os.Stdout, func(<-chan struct{}, func() bool) {}
		}
		_, err := p.Run(t.Context(), NewStop(time.Minute))
		t.Fatalf("the runner outlived its child: %v", err)
	}
	for _, kind := range []string{"hold", "limit"} {
		t.Run(kind, func(t *testing.T) {
			dir := t.TempDir()
			ready, err := os.Create(dir + "/ready")
			if err != nil {
				t.Fatal(err)
			}
			defer ready.Close()
			runner := exec.Command(os.Args[0], "-test.run=^"+strings.Split(t.Name(), "/")[0]+"$")
			runner.Dir, runner.Env, runner.Stdout = dir, append(os.Environ(), asStalledRunner+"="+kind), ready
			if err := runner.Start(); err != nil {
				t.Fatal(err)
			}
			awaitText(t, ready.Name(), "\n")
			child := pidIn(t, ready.Name())
			_ = runner.Process.Kill()
			_ = runner.Wait()
			t.Cleanup(func() {
				if t.Failed() { // it would block for ever
					_ = syscall.Kill(-child, syscall.SIGKILL)
				}
			})
			awaitText(t, dir+"/log", "saved")
		})
	}
}
