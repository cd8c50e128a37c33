package runner

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/files/mark"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/result"
)

// letUnlock makes the stub's next force-unlock free the lock. The stub waits for that at a named pipe.
func (r *scriptRun) letUnlock() {
	if err := syscall.Mkfifo(r.dir+"/unlock", 0o600); err != nil {
		r.t.Fatal(err)
	}
	// The run is still making requests, so only the server itself may change its objects.
	r.At(1, "GET unlock", func() { r.lease(lockLease, "", nil) })
	go func() {
		pipe, _ := os.OpenFile(r.dir+"/unlock", os.O_WRONLY, 0)
		defer pipe.Close()
		if answer, err := http.Get(r.URL + "/namespaces/ns/unlock"); err == nil {
			answer.Body.Close()
		}
	}()
}

func TestReleaseAfterAStateCommandEndsTheScript(t *testing.T) {
	for _, c := range []struct{ isMarked, isLocked bool }{{true, true}, {true, false}, {false, true}} {
		r := newScriptRun(t)
		if c.isMarked {
			_ = mark.State.Set(r.options.Workdir)
		}
		if c.isLocked {
			r.deadLock()
			r.letUnlock()
		}
		code := 0
		if c.isMarked && c.isLocked {
			code = result.ExitFailed
		}
		for _, line := range []string{"destroy -auto-approve", "plan", "apply saved", "apply -auto-approve -lock=false"} {
			if calls := r.command(line, code, code); (has(calls, "plan") || has(calls, "apply")) != (code == 0) || strings.Contains(r.stderr, "run the script again") == (code == 0) {
				t.Errorf("%+v: %s gives the commands %q\n%s", c, line, calls, r.stderr)
			}
		}
		r.wantLocked(false)
	}
}

// counted is a backend that knows only its state's serial.
type counted struct {
	backend.Opaque
	serial uint64
}

func (c *counted) Peek(context.Context) (tfstate.Header, error) {
	return tfstate.Header{Serial: c.serial}, nil
}

func TestRecoveryAfterAStateCommandEndsTheScriptOnlyIfItWrites(t *testing.T) {
	for writes, want := range map[uint64]error{0: nil, 1: errAgain} {
		r, stored := newScriptRun(t), &counted{}
		p := &inPlace{setup: r.newSetup(Host{}), left: operation.Leftovers{Pending: true}}
		defer p.close()
		p.operation = operation.New(operation.Config{Backend: stored, Steps: p.steps, Locks: locking.New(stored, p.steps, "")})
		_ = mark.State.Set(r.options.Workdir)
		if err := p.recoverUnlessMisled(t.Context(), func(context.Context) error { stored.serial += writes; return nil }); !errors.Is(err, want) {
			t.Errorf("after %d writes: %v", writes, err)
		}
	}
}

func TestRefreshRecoversFirst(t *testing.T) {
	for _, line := range []string{"refresh -var a=1", "apply -refresh-only -auto-approve"} {
		r := newScriptRun(t)
		r.deadLock()
		if calls := r.command(line, 0, 0); !slices.Equal(calls, []string{"force-unlock -no-color -force lock-id", line}) {
			t.Errorf("the commands are %q", calls)
		}
	}
}
