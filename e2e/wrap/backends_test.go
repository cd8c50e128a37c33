//go:build privileged

package wrap

import (
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	applyProd  = "$TF apply -no-color -auto-approve -var-file=prod.tfvars"
	planProd   = "$TF plan -no-color -var-file=prod.tfvars"
	toTheTable = "Kills that need a person"
)

// withoutQuestions are the flags with which a retry repeats a create that the probe provider cannot look up.
var withoutQuestions = []string{"--on-unknown=continue", "--search-delay=1ms"}

// startUntilSecond starts a script, and holds its apply between the two files of [twoFiles].
func (s *site) startUntilSecond(script string) (_ *pod, open func()) {
	s.Helper()
	reached, open := s.gate("before-create-second")
	p := s.start(script)
	reached(p)
	p.awaitJournal(restsAt("probe_file.second"))
	return p, open
}

func (s *site) killBeforeSecond(script string) *pod {
	s.Helper()
	p, open := s.startUntilSecond(script)
	p.kill()
	open()
	return p
}

func (s *site) wantEachFileOnce() {
	s.Helper()
	if calls := s.calls(); !slices.Equal(calls, []string{"create first\n", "create second\n"}) {
		s.Errorf("the provider has got the calls %q", calls)
	}
	// The journal keeps a create that nobody could look up, until a person dismisses it.
	isJournal := func(name string) bool { return strings.HasPrefix(name, "Secret captf-journal-") }
	if left := slices.DeleteFunc(s.leftInCluster(), isJournal); len(left) > 0 || s.isLocked() {
		s.Errorf("the state is locked, or these are left: %v", left)
	}
}

// byHand starts a script as a person would.
func (r *remote) byHand(script string) *pod {
	r.isBare = true
	defer func() { r.isBare = false }()
	return r.start("hostname laptop\n" + r.begin + script)
}

func TestKillOnEachBackend(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		start   func(*remote)
		holder  string // how an error names a person's lock
		between func(r *remote, killed *pod)
	}{
		"azurerm":  {onAzure, "@laptop", nil},
		"consul":   {onConsul, "@laptop", nil},
		"dynamodb": {onDynamoDB, "@laptop", nil},
		"gcs":      {onGCS, "@laptop", refuseARetry},
		"gitlab":   {onGitLab, "held by deployer since", followTheAdvice},
		"pg":       {onPostgreSQL, "unknown holder", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				r := newRemote(t, runtime, row.start)
				killed := r.killBeforeSecond(r.begin + applyProd)
				if row.between != nil {
					row.between(r, killed)
				}
				r.run(0, r.begin+applyProd).isProtected().says("1 added")
				r.wantEachFileOnce()

				// A pod dies while it waits for a person's lock, so the next one looks for a lock to release.
				reached, open := r.gate("plan-first")
				person := r.byHand(planProd)
				reached(person)
				waiting := r.start(r.begin + planProd + " -lock-timeout=10m")
				waiting.await("its wait", func() bool { return strings.Contains(waiting.String(), "Acquiring state lock") })
				waiting.kill()
				r.run(3, r.begin+applyProd).says(row.holder)
				open()
				person.ends(0)
			})
		})
	}
}

// refuseARetry lets a pod's credentials expire after its init.
func refuseARetry(r *remote, _ *pod) {
	r.fault.Store(new(fault(func(w http.ResponseWriter, _ string) bool {
		hasExpired := harness.Exists(r.path("expired"))
		if hasExpired {
			googleError(http.StatusUnauthorized)(w)
		}
		return hasExpired
	})))
	if p := r.start(r.begin + "touch " + r.path("expired") + "\n" + applyProd); p.wait() == 0 || !strings.Contains(p.String(), "401") {
		r.Fatalf("the pod was not refused\n%s", p)
	}
	r.fault.Store(nil)
}

func followTheAdvice(r *remote, killed *pod) {
	r.run(3, r.begin+applyProd) // a person reads the log of a later retry
	refused := r.run(3, r.begin+applyProd).says("pod " + killed.name + " has died, but the lock names no host")
	r.byHand("echo yes | $TF " + regexp.MustCompile(`force-unlock [\w-]+`).FindString(refused.stderr.String())).ends(0)
}

// Without a state, the probe of the lock fails, and proves nothing. The plan after it does.
func TestPlanForgetsADeadPod(t *testing.T) {
	t.Parallel()
	r := newRemote(t, tools.AnyRuntime(t), onS3)
	r.killAt(`^PUT /states/app.tflock`, r.begin+planProd)
	r.run(0, r.begin+planProd).isProtected()
	r.wantNothingLeft()
}

// killAt kills a script at its first request that matches a pattern. That request never arrives.
func (r *remote) killAt(pattern, script string) {
	r.Helper()
	var isHeld atomic.Bool
	r.intercept(pattern, 1, func(http.ResponseWriter) { isHeld.Store(true); <-r.Context().Done() })
	p := r.start(script)
	p.await(pattern, isHeld.Load)
	p.kill()
}

// These are rows of the table in docs/troubleshooting.md.
func TestKillsThatNeedAPerson(t *testing.T) {
	t.Parallel()
	const selects, first = "$TF workspace select -no-color -or-create prod\n", applyProd + " -target=probe_file.first"
	for name, row := range map[string]struct {
		start           func(*remote)
		earlier, script string // an earlier pod's script, if any, and what the killed one does before its apply
		request         string
		code            int
		says, remove    string
	}{
		"gcs init":           {onGCS, "", "", `^POST .*"name":"default.tfstate"`, 1, "default.tflock", "default.tflock"},
		"azurerm init":       {onAzure, "", "", `^PUT .*"lineage"`, 1, "already locked", "app"},
		"azurerm lease":      {onAzure, first, "", `^PUT .*comp=metadata`, 3, "unknown holder", "app"},
		"dynamodb workspace": {onDynamoDB, "", selects, `^PUT /states/env`, 1, "Path:      states/env:/prod/app", "states/env:/prod/app"},
		"dynamodb digest":    {onDynamoDB, first, "", `PutItem .*app-md5`, 1, "does not have the expected content", "states/app-md5"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				r := newRemote(t, runtime, row.start)
				if row.earlier != "" {
					r.run(0, r.begin+row.earlier)
				}
				script := r.begin + row.script + applyProd
				r.killAt(row.request, script)
				r.run(row.code, script).says(row.says, toTheTable)
				r.remove(row.remove)
				r.run(0, script).isProtected()
				r.wantEachFileOnce()
			})
		})
	}
}

func TestLostNodeOnPostgreSQL(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		r := newRemote(t, runtime, onPostgreSQL)
		r.env = append(r.env, "PG_CONN_STR="+database(r.withoutHangingUp()))
		r.killBeforeSecond(r.begin + applyProd)
		r.byHand("$TF force-unlock -force any").ends(0)
		r.run(3, r.begin+applyProd).says("unknown holder", toTheTable)
		pid, _, _ := strings.Cut(r.sql(r.fromTheGuide("SELECT pid[^`]*")), "|")
		r.sql(strings.Replace(r.fromTheGuide("SELECT pg_terminate[^`]*"), "PID", pid, 1))
		r.run(0, r.begin+applyProd).isProtected()
		r.wantEachFileOnce()
	})
}

// withoutHangingUp returns the address of a proxy that never tells the server that a client is gone.
func (r *remote) withoutHangingUp() string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	r.check(err)
	r.Cleanup(func() { listener.Close() })
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			defer client.Close()
			if server, err := net.Dial("tcp", r.address); err == nil {
				defer server.Close()
				go func() { _, _ = io.Copy(server, client) }()
				go func() { _, _ = io.Copy(client, server) }()
			}
		}
	}()
	return listener.Addr().String()
}

// Whatever opens such a state takes its lock, even init and force-unlock.
func TestConsulOutsideTheDefaultWorkspace(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		r := newRemote(t, runtime, onConsul)
		script := r.begin + "$TF workspace select -or-create prod\n" + applyProd
		r.killBeforeSecond(script)
		r.until("a retry that succeeds", func() bool {
			code := r.start("sleep 3\n" + script).wait()
			t.Log("a retry has ended with", code)
			return code == 0
		})
		r.wantEachFileOnce()
	})
}

func TestRefusedSave(t *testing.T) {
	t.Parallel()
	tooMany := func(w http.ResponseWriter) {
		w.WriteHeader(http.StatusTooManyRequests)
		fmt.Fprint(w, "<Error><Code>TooManyRequests</Code></Error>")
	}
	for name, row := range map[string]struct {
		start   func(*remote)
		refusal func(http.ResponseWriter)
		times   int32
		code    int
	}{
		"s3 once":   {onS3, tooMany, 1, 3},
		"s3 always": {onS3, tooMany, math.MaxInt32, 4},
		"gcs once":  {onGCS, googleError(http.StatusServiceUnavailable), 1, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				r := newRemote(t, runtime, row.start)
				r.run(0, r.begin+applyProd+" -target=probe_file.first")
				r.intercept(`"lineage"`, row.times, row.refusal)
				r.run(row.code, r.begin+applyProd).says("--checkpoint=false")
				r.fault.Store(nil)
				r.run(0, r.begin+applyProd).isProtected()
				r.wantEachFileOnce()
			})
		})
	}
}
