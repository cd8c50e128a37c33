//go:build integration

package signal

import (
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// silent is a server that accepts every connection and never responds.
type silent struct {
	net.Listener
	taken chan struct{} // gets a value for each connection
}

func newSilent(t *testing.T) *silent {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &silent{Listener: listener, taken: make(chan struct{}, 1000)}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			t.Cleanup(func() { conn.Close() })
			s.taken <- struct{}{}
		}
	}()
	return s
}

func (s *silent) address() string { return s.Addr().String() }

// lookTimeout is how long the runner waits for an answer about the lock if nobody stops it.
const lookTimeout = 5 * time.Second

// TestSignalWhileIdle sends the signal while no child is running. The run must end at once, however
// long its grace period is, with a result and without another step.
func TestSignalWhileIdle(t *testing.T) {
	t.Parallel()
	rows := []struct {
		name  string
		idle  func(t *testing.T, f *harness.Fixture, h *harness.Faults) *harness.Live // returns once the run is idle
		steps string
	}{
		{"before the first child", func(t *testing.T, f *harness.Fixture, _ *harness.Faults) *harness.Live {
			api := newSilent(t)
			f.Env = f.Env[:1] // without the settings of the state server
			l := f.Start(t, "apply", "--stop-timeout", "15m", "--backend", "kubernetes",
				"--backend-config", "secret_suffix=x", "--backend-config", "namespace=n",
				"--backend-config", "host=https://"+api.address(), "--backend-config", "token=t0ken", "--backend-config", "insecure=true")
			<-api.taken
			return l
		}, ""},
		{"between two steps", func(t *testing.T, f *harness.Fixture, h *harness.Faults) *harness.Live {
			asked := make(chan struct{}, 100)
			h.Harms(func(r *http.Request) harness.Fate {
				if !harness.LooksAtLock(r) {
					return harness.Passes
				}
				asked <- struct{}{}
				return harness.Hangs
			})
			l := f.Start(t, "apply", "--stop-timeout", "15m", "--force-unlock", harness.StaleID)
			<-asked
			return l
		}, "init"},
		{"before init is tried again", func(t *testing.T, f *harness.Fixture, _ *harness.Faults) *harness.Live {
			f.Stub(t, flakyInit)
			l := f.Start(t, "apply", "--stop-timeout", "15m")
			l.Says(t, "attempt=3") // followed by a pause of seconds
			return l
		}, "init"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			f, h := harness.Faulty(t, tools.Runtimes(t)[0])
			l := row.idle(t, f, h)
			l.Signal(t, syscall.SIGTERM)
			o := l.Finish(t)
			wantInsideBudget(t, l, lookTimeout/2)
			if e := o.Result.Error; o.Code != result.ExitRetry || e == nil || e.Kind != result.KindInterrupted {
				t.Errorf("exit %d, error = %+v; want interrupted\n%s", o.Code, e, o)
			}
			if got := o.Steps(); got != row.steps {
				t.Errorf("steps %q, want %q", got, row.steps)
			}
		})
	}
}

// flakyInit fails every init as if the registry were out of order.
const flakyInit = `[ "$1" = init ] || exec "$REAL" "$@"
echo 'Error: Failed to query available provider packages: 502 Bad Gateway returned from registry.example' >&2
exit 1
`

// TestSignalInInit stops a run while init waits for a registry that does not answer: no other step
// may start, and no process may be left.
func TestSignalInInit(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		registry := newSilent(t)
		_, port, _ := net.SplitHostPort(registry.address())
		f.Write(t, "main.tf", strings.ReplaceAll(harness.RootModule, "example.test/", "localhost:"+port+"/"))
		l := f.Start(t, "apply", "--providers", "")
		<-registry.taken
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		harness.WantInterrupted(t, o, "init")
		if got := o.Steps(); got != "init" {
			t.Errorf("steps %q, want none after init", got)
		}
		if tail := o.Result.Error.Tail; !strings.HasPrefix(tail, "the step was interrupted: signal received") {
			t.Errorf("the result says only what init has printed: %q", tail)
		}
		if state := f.Backend.State(t); state != nil {
			t.Errorf("a state was written: %s", state)
		}
	})
}
