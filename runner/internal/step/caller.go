package step

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"

	"github.com/captf/captf-runner/runner/runtime"
)

// Caller is a program that has called the runner in place of the runtime, and expects the runtime's behaviour.
type Caller struct {
	Command, Environ []string // what it would have started without the runner
	Out, Err         io.Writer

	// Check, unless it is nil, is called before each command that may take the lock. Its error keeps that from starting.
	Check func() error

	ReadsJSON bool // Out gets the -json events of the command that changes resources, unchanged
	Destroys  bool // it expects the closing line of a destroy, although the runner may apply a saved plan
	// HasOutputs is set once a command has reported outputs of the root module. Outputs is their text, or "" if only the
	// runtime's command output can give that.
	HasOutputs bool
	Outputs    string
}

// RunAsGiven runs the caller's own command with its streams, and with these further arguments. It returns the exit
// code, which is -1 if a signal has ended the runtime.
//
// A stop sends one signal, and leaves the runtime all the time that it takes. The runtime has a process group of its
// own, because its providers would die of a signal to the caller's group.
func (c *Caller) RunAsGiven(stop *runtime.Stop, more ...string) (int, error) {
	cmd := exec.Command(c.Command[0], append(c.Command[1:], more...)...)
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Environ, os.Stdin, c.Out, c.Err
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err := cmp.Or(stop.Cause(), c.check())
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return 1, err
	}
	defer stop.AfterFunc(func() { _ = cmd.Process.Signal(syscall.SIGTERM) })()
	_ = cmd.Wait() // the exit code has all that matters
	return cmd.ProcessState.ExitCode(), nil
}

func (c *Caller) check() error {
	if c == nil || c.Check == nil {
		return nil
	}
	return c.Check()
}

// hidesRefusal reports whether a command's error is the expected answer to a probe of the lock. A caller would take it
// for the error of its own command.
func (c *Caller) hidesRefusal(o Outcome) bool {
	return c != nil && o.Name == LockProbe && slices.Contains([]runtime.Failure{runtime.FailureLocked, runtime.FailureConfig}, runtime.Classify(o.Exit, o.Output, false))
}

// MayRestart reports whether a command that changes resources may be started twice. A reader of -json expects the
// events of one.
func (r *Runner) MayRestart() bool { return r.Caller == nil || !r.Caller.ReadsJSON }

// see notes an event, and returns the text that the runtime would have printed for it. c may be nil.
func (c *Caller) see(e runtime.Event) string {
	if c == nil {
		return e.Text()
	}
	if e.Type == "outputs" {
		c.HasOutputs, c.Outputs = e.Outputs == nil, outputsText(e.Outputs) // a line that was too long has lost them
	}
	for _, output := range e.Outputs {
		c.HasOutputs = output.Action == "" // only a plan names actions
	}
	if c.Destroys && e.Changes != nil && !e.EndsPlan() {
		return fmt.Sprintf("Destroy complete! Resources: %d destroyed.", e.Changes.Remove)
	}
	return e.Text()
}
