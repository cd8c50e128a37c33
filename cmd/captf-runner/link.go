package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	goruntime "runtime"
	"syscall"

	"github.com/captf/captf-runner/cmd/captf-runner/internal/supervisor"
	"github.com/captf/captf-runner/internal/options/invocation"
	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// standIn is the program when the command of wrap has started it through a link, as tofu or terraform. It protects a
// plan, an apply and a destroy, and becomes the real runtime for every other command. Like a runtime, it exits with 1
// for every failure.
func standIn(program string, args []string, stdout, stderr io.Writer) (exit int) {
	var o runner.Options
	folder, settings, noSettings := supervisor.Leave(program)
	bin, err := findRuntime(filepath.Base(program))
	given, _ := invocation.Parse(args, os.Getenv) // the runner explains what it does not understand
	log := newLog(stderr, false)
	unfit := cmp.Or(noSettings, json.Unmarshal(settings, &o), checkUnattended())
	switch {
	case folder.AwaitStop():
		return result.ExitFailed
	case err == nil && (given.Op == "" || unfit != nil):
		if given.Op != "" {
			log.Warn("this command runs without recovery", "because", unfit)
		}
		err = become(append([]string{bin}, args...))
	}
	if err != nil {
		fmt.Fprintf(stderr, "captf-runner: %v\n", err)
		return result.ExitFailed
	}

	goruntime.GOMAXPROCS(1) // see runOperation
	o.Bin, o.Workdir = []string{bin}, string(folder)
	signals, stop := listen(), runtime.NewStop(o.StopTimeout)
	watchSignals(signals, stop, log)
	exit = result.ExitFailed
	folder.Work(func() (code int) {
		defer reportPanic(&code, stderr)
		defer signal.Ignore(stopSignals...) // the signal to the command's group is still to come
		exit, code = runner.RunInPlace(context.Background(), o, runner.Host{Environ: os.Environ(), Out: stdout, Stop: stop}, args, stderr)
		return code
	}, func() { signals <- syscall.SIGTERM })
	return exit
}

// findRuntime returns the path of the real tofu or terraform. It refuses this program, which would start itself for
// ever.
func findRuntime(name string) (string, error) {
	path, err := exec.LookPath(name)
	self, _ := os.Executable()
	found, _ := os.Stat(path)
	if own, _ := os.Stat(self); os.SameFile(own, found) {
		return "", fmt.Errorf("%s is captf-runner itself: only captf-runner wrap makes links to it", path)
	}
	return path, err
}
