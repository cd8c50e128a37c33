package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const debugUsage = `usage: captf-runner debug [flags of run] [COMMAND...]

Prepare the root as run does, but on a local copy of the state. Then print its plan, or run COMMAND in it,
such as sh or tofu console. With --op destroy, the plan is that of a destroy. Edits in --workdir are kept.

It takes no lock and writes no state, and the runtime refuses to apply. So the flags for locks, approvals,
recovery, results and events have no effect. TF_LOG, --debug-log, --plan-json and --policy work, and
--lock-timeout only limits the wait for a silent backend.

captf debug writes the script, or prints the pod, in which this repeats a Job.
`

func debugRoot(args, environ []string, stdout, stderr io.Writer) (code int) {
	defer reportPanic(&code, stderr)
	dropOwnEnvironment(environ)
	args, environ, unread := withPrivate(args, environ)
	var o runner.Options
	flags := newFlags(&o)
	wrongEnv := parseEnv(flags, environ)
	empty := noteEmptyValues(flags, environ)
	// As for a refresh, no guard needs a value: the Job may be a drift check that leaves --policy empty.
	switch err := cmp.Or(flags.Parse(args), unread, wrongEnv, empty.check(naming.Refresh, false)); {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(stdout, debugUsage)
		return result.ExitDone
	case err != nil:
		fmt.Fprintf(stderr, "captf-runner debug: %v (captf-runner run -h lists the flags)\n", err)
		return result.ExitUsage
	}
	o.Scope.Command = flags.Args()
	if flags.NArg() > 0 { // keep the runner's own text out of the standard output of COMMAND
		stdout = stderr
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	code, err := runner.Debug(ctx, o, runner.Host{Environ: environ, Out: stdout, Terminal: isTerminal(stdout), Log: newLog(stderr, true)})
	if err != nil {
		fmt.Fprintf(stderr, "captf-runner: %v\n", err)
	}
	return code
}

// withPrivate returns args and environ with the flags and variables from the file that [runflag.EnvPrivate] names, if
// that variable is set. captf debug uses the file for the inputs of a Job that a command line cannot carry, or would
// expose.
func withPrivate(args, environ []string) (_, _ []string, _ error) {
	file, _ := lookup(environ, runflag.EnvPrivate)
	if file == "" {
		return args, environ, nil
	}
	var private runflag.Private
	text, err := os.ReadFile(file)
	if err := cmp.Or(err, json.Unmarshal(text, &private)); err != nil {
		return args, environ, fmt.Errorf("%s: %w", runflag.EnvPrivate, err)
	}
	environ = slices.DeleteFunc(slices.Clone(environ), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		_, isReplaced := private.Env[name]
		return isReplaced || slices.Contains(private.Unset, name)
	})
	for name, value := range private.Env {
		environ = append(environ, name+"="+value)
	}
	return slices.Concat(private.Flags, args), environ, nil
}

// wait implements captf-runner wait, the main process of the pod that captf debug --pod prints. It saves its flags in a
// file, and sleeps until a signal arrives. Each captf-runner debug that kubectl exec starts reads the flags from there,
// because the kubelet expands $(NAME) only in the arguments of the main process.
func wait(flags, environ []string, stderr io.Writer) int {
	signals := listen()
	// As process 1, this process inherits the orphans of a shell. With SIGCHLD ignored, they do not stay as zombies.
	signal.Ignore(syscall.SIGCHLD)
	file, _ := lookup(environ, runflag.EnvPrivate)
	if file == "" {
		fmt.Fprintln(stderr, "captf-runner wait: this is only for the pod that captf debug --pod prints")
		return result.ExitUsage
	}
	if err := leavePrivate(file, flags, environ); err != nil {
		fmt.Fprintf(stderr, "captf-runner wait: %v\n", err)
		return result.ExitFailed
	}
	<-signals
	return result.ExitDone
}

// leavePrivate writes the file that [withPrivate] reads, with the flags and the names of the variables to unset. It
// also puts a link to this executable beside the file, because captf cannot know where an image has the runner.
func leavePrivate(file string, flags, environ []string) error {
	private := runflag.Private{Flags: flags}
	for _, pair := range environ {
		if name, _, _ := strings.Cut(pair, "="); runflag.IsLeftOut(name) || name == "TF_LOG" {
			private.Unset = append(private.Unset, name)
		}
	}
	text, _ := json.Marshal(private) // cannot fail for strings
	self, err := os.Executable()
	if err == nil {
		err = os.WriteFile(file, text, 0o600)
	}
	if err != nil {
		return err
	}
	return os.Symlink(self, filepath.Join(filepath.Dir(file), runflag.WaitingLink))
}
