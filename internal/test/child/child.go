// Package child starts helper programs for tests. On Linux they end with the test process, however
// it ends. Start with [Start].
package child

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// Process is a started program.
type Process struct {
	Cmd  *exec.Cmd
	Gone <-chan struct{} // closed once the process has ended and was reaped
	log  string          // the file that has its output
}

// Start starts a program and appends its output to the file log. If cmd.Env is nil, the program
// gets an empty environment: settings of this machine must not affect a test.
func Start(cmd *exec.Cmd, log string) (*Process, error) {
	out, err := os.OpenFile(log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if cmd.Env == nil {
		cmd.Env = []string{}
	}
	dieWithParent(cmd)
	started, gone := make(chan error), make(chan struct{})
	go func() {
		// The kernel sends the death signal when the thread that started the child ends. A locked
		// thread runs nothing else, and only ends with this goroutine.
		runtime.LockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait()
			close(gone)
		}
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Path, err)
	}
	return &Process{Cmd: cmd, Gone: gone, log: log}, nil
}

// Serve starts a server that ends with the test, and returns once its TCP address accepts connections.
func Serve(tb testing.TB, cmd *exec.Cmd, address string) *Process {
	tb.Helper()
	p, err := Start(cmd, filepath.Join(tb.TempDir(), "log"))
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(p.Kill)
	err = wait.PollUntilContextTimeout(tb.Context(), 10*time.Millisecond, 2*time.Minute, true, func(context.Context) (bool, error) {
		conn, err := net.DialTimeout("tcp", address, time.Second)
		if err != nil {
			return false, p.Died()
		}
		return true, conn.Close()
	})
	if err != nil {
		tb.Fatalf("wait for %s: %v\n%s", cmd.Path, err, p.Tail())
	}
	return p
}

// Kill kills the process and waits until it is gone.
func (p *Process) Kill() {
	_ = p.Cmd.Process.Kill()
	<-p.Gone
}

// Died returns nil while the process is running. After that, it returns how the process ended, with
// the last lines of its output.
func (p *Process) Died() error {
	select {
	case <-p.Gone:
		return fmt.Errorf("%s ended: %v\n%s", p.Cmd.Path, p.Cmd.ProcessState, p.Tail())
	default:
		return nil
	}
}

// Output returns everything that the process has printed.
func (p *Process) Output() string {
	text, err := os.ReadFile(p.log)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// Tail returns the last lines of the output.
func (p *Process) Tail() string {
	const lines = 30
	all := strings.Split(strings.TrimSpace(p.Output()), "\n")
	return fmt.Sprintf("the end of %s:\n%s", p.log, strings.Join(all[max(0, len(all)-lines):], "\n"))
}
