//go:build integration

package signal

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// threeFiles are created one after the other, by a provider that finishes what it has begun.
const threeFiles = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" { type = string }
resource "probe_file" "a" {
  path     = "${var.files}/a"
  delay    = "300ms"
  stubborn = true
}
resource "probe_file" "b" {
  path     = "${var.files}/b"
  content  = probe_file.a.id
  delay    = "300ms"
  stubborn = true
}
resource "probe_file" "c" {
  path     = "${var.files}/c"
  content  = probe_file.b.id
  delay    = "300ms"
  stubborn = true
}
`

// signals returns how many runs of each runtime get a signal at a random moment.
func signals() int {
	if os.Getenv("CAPTF_TORTURE") != "" {
		return 50
	}
	return 4
}

// TestSignalAtAnyMoment sends a signal at a random moment of a run. A child that will end in time
// must not be pressed, the runner must not end before it, and no process may survive. Each file
// that was created must be in the state, and no lock may be left. In the end, an ordinary run must
// complete what is missing.
func TestSignalAtAnyMoment(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Write(t, "main.tf", threeFiles)
		whole := f.Must(t, 0, "apply").Took
		random := rand.New(rand.NewPCG(1, 2))
		for range signals() {
			f.Must(t, 0, "destroy")
			delay := time.Duration(random.Int64N(int64(whole)))
			l := f.Start(t, "apply", "--lock-timeout", "0")
			select {
			case <-time.After(delay):
				_ = l.Cmd.Process.Signal([]syscall.Signal{syscall.SIGTERM, syscall.SIGINT}[random.IntN(2)])
			case <-l.Ended:
			}
			wantConsistent(t, f, l.Finish(t), delay)
		}
		f.Must(t, 0, "apply", "--lock-timeout", "0")
		f.WantState(t, "probe_file.a", "probe_file.b", "probe_file.c")
	})
}

// wantConsistent checks a run that a signal may have ended at any moment.
func wantConsistent(t *testing.T, f *harness.Fixture, o harness.Outcome, delay time.Duration) {
	t.Helper()
	switch {
	case o.Code < 0: // it died from the signal before it could handle it
	case o.Result == nil, o.Result.Partial, o.Result.ExitCode() != o.Code:
		t.Errorf("signal after %s: exit %d does not fit the result\n%s", delay, o.Code, o)
	case o.Code == result.ExitRetry && o.Result.Error.Kind != result.KindInterrupted, o.Code != result.ExitRetry && o.Code != 0:
		t.Errorf("signal after %s: exit %d, error = %+v; want interrupted, or success\n%s", delay, o.Code, o.Result.Error, o)
	}
	if strings.Contains(o.Stdout, "Two interrupts received") || o.Result != nil && o.Result.Unsaved != nil && !isHaltedAtStart(o.Result) {
		t.Errorf("signal after %s: the runtime was pressed, with %s of time left\n%s", delay, time.Minute, o)
	}
	if id := f.Backend.Holder(t); id != "" {
		t.Errorf("signal after %s: lock %s is still held\n%s", delay, id, o)
	}
	made, err := filepath.Glob(f.Files + "/*")
	if err != nil {
		t.Fatal(err)
	}
	if known := harness.ParseState(t, f.Backend.State(t)).Addresses(); len(made) != len(known) {
		t.Errorf("signal after %s: there are %v, and the state has %v\n%s", delay, made, known, o)
	}
}

// isHaltedAtStart reports whether the runtime has ended in order, but halted one create just after it announced its
// start. It then prints no end for that create, so the runner has to name it as one that may be unsaved.
func isHaltedAtStart(r *result.Result) bool {
	return r.Unsaved.Count == 1 && r.Error != nil && strings.Contains(r.Error.Tail, "execution halted")
}
