package location

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const lockKey = "leases/lock-tfstate-default-s"

func TestOwnBackendDoesNotTakeThePlaceOfAStateInSecrets(t *testing.T) {
	r := ownRun(t, fakeapi.New(t), naming.Apply)
	r.putState("tfstate-default-s", stateText(resource))
	wantRefusal(t, r.init(), "has its state in Secrets")
	if r.Has(lockKey) || r.hasRun("init") {
		t.Error("the refusal has come after the lock or init")
	}

	r = ownRun(t, fakeapi.New(t), naming.Apply)
	r.At(1, "POST leases", func() { r.putState("tfstate-default-s", stateText(resource)) })
	wantRefusal(t, r.init(), "has its state in Secrets")

	wantRefusal(t, ownRun(t, fakeapi.New(t), naming.Restore).prepare(), "a restore is for a state in Secrets")
}

func TestRunOnItsOwnBackendHoldsTheLease(t *testing.T) {
	server := fakeapi.New(t)
	first, second := ownRun(t, server, naming.Apply), ownRun(t, server, naming.Apply)
	must(t, first.init())
	if err := second.init(); failure.ReasonOf(err) != result.ReasonLocked || second.hasRun("init") {
		t.Errorf("beside the first run: %v", err)
	}
	first.Leave(t.Context())
	must(t, second.Init(t.Context(), second.op))
}

func TestStackThatCannotBeTiedIsNotRun(t *testing.T) {
	for _, request := range []string{"GET " + stateKey, "POST secrets", "GET secrets"} {
		r := ownRun(t, fakeapi.New(t), naming.Apply)
		r.Fail(request, http.StatusForbidden)
		if err := r.operate(); failure.ReasonOf(err) != result.ReasonRBAC {
			t.Errorf("without %s: %v", request, err)
		}
	}
}

func TestWhatTiesAStackToItsState(t *testing.T) {
	type step struct {
		op                naming.Op
		resources, target string
		failing           string // a command of the runtime
	}
	apply := step{op: naming.Apply}
	for name, row := range map[string]struct {
		steps []step
		tied  bool
	}{
		"an apply":                     {[]step{apply}, true},
		"a plan":                       {[]step{{op: naming.Plan}}, false},
		"a command that only reads":    {[]step{{op: naming.Exec}}, false},
		"checks that find nothing":     {[]step{{op: naming.Drift}, {op: naming.Refresh}}, false},
		"a check that finds resources": {[]step{{op: naming.Drift, resources: resource}}, true},
		"a whole destroy":              {[]step{apply, {op: naming.Destroy}}, false},
		"a targeted destroy":           {[]step{apply, {op: naming.Destroy, target: "a.b"}}, true},
		"a failed destroy":             {[]step{apply, {op: naming.Destroy, failing: "destroy"}}, true},
	} {
		server := fakeapi.New(t)
		for _, s := range row.steps {
			r := ownRun(t, server, s.op)
			r.cases = "state) echo '" + stateText(s.resources) + "' ;; " + cmp.Or(s.failing, "none") + ") exit 1 ;;"
			must(t, r.init())
			r.steps.Args.Targets = strings.Fields(s.target)
			if s.op == naming.Apply || s.op == naming.Destroy {
				if err := r.Run(t.Context(), r.op, false); (err != nil) != (s.failing != "") {
					t.Errorf("%s: %v", name, err)
				}
			}
			r.Leave(t.Context())
		}
		other := ownRun(t, server, naming.Plan)
		other.from.Workspace = "other"
		if err := other.init(); row.tied {
			wantRefusal(t, err, "name another state")
		} else if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCheckThatCannotReadTheStateIsNotRun(t *testing.T) {
	r := ownRun(t, fakeapi.New(t), naming.Drift)
	r.cases = "state) exit 1 ;;"
	if err := r.init(); err == nil || r.Has(stateKey) {
		t.Errorf("tied: %t: %v", r.Has(stateKey), err)
	}
}

func TestDestroyDoesNotFreeAStackThatWasTiedAnew(t *testing.T) {
	r := ownRun(t, fakeapi.New(t), naming.Destroy)
	must(t, r.init())
	tie := r.op.BeforeChange
	r.op.BeforeChange = func(ctx context.Context) error {
		must(t, tie(ctx))
		r.Objects[stateKey].Annotations[naming.AnnotationLocation] = "elsewhere"
		return nil
	}
	must(t, r.Run(t.Context(), r.op, false))
	if got := r.Objects[stateKey].Annotations[naming.AnnotationLocation]; got != "elsewhere" {
		t.Errorf("it is tied to %q", got)
	}
}

func TestOutputsOfAnEncryptedStateAreCopiedOnlyOnRequest(t *testing.T) {
	for _, asked := range []bool{true, false} {
		r := newRun(t)
		r.run.Op, r.cases = naming.Refresh, "state) echo '"+stateText("")+"' ;;"
		r.putState("tfstate-default-s", encrypted)
		must(t, r.init())
		must(t, r.Run(t.Context(), r.op, asked))
		if r.Has("secrets/"+ownoutputs.SecretName("s")) != asked {
			t.Errorf("asked: %t\n%s", asked, r.log)
		}
	}
}

func TestStacksOnOneBackendHaveTheirOwnIDs(t *testing.T) {
	first, second := ownRun(t, fakeapi.New(t), naming.Apply), ownRun(t, fakeapi.New(t), naming.Apply)
	second.run.BackendConfig[0] = "secret_suffix=other"
	must(t, errors.Join(first.prepare(), second.prepare()))
	if first.ID() == second.ID() {
		t.Errorf("both are %s, so the approval of one would hold for the other", first.ID())
	}
}

func TestDestroyDoesNotFreeAStackWithACreateInDoubt(t *testing.T) {
	r := ownRun(t, fakeapi.New(t), naming.Destroy)
	r.cases = "state) echo '" + stateText("") + "' ;;"
	must(t, r.init())
	killed := journal.Run{ID: "killed", Entries: []journal.Entry{{Address: "a.b", Status: journal.Unknown}}}
	r.write("journal", string(journal.Encode(journal.Journal{Runs: []journal.Run{killed}})))
	r.op.UseRecords(operation.Records{Journal: journal.File(filepath.Join(r.top, "journal"))})
	must(t, r.op.Recover(t.Context()))
	must(t, r.Run(t.Context(), r.op, false))
	if r.Objects[stateKey].Annotations[naming.AnnotationLocation] == "" {
		t.Error("the stack is free, although a.b may exist")
	}
}

// The ID that is handed down is that of the Lease, and proves nothing about the backend's own lock.
func TestStaleIDIsNotUsedOnTheOwnBackendsLock(t *testing.T) {
	r := ownRun(t, fakeapi.New(t), naming.Apply)
	r.stale = "dead"
	r.Put("leases", fakeapi.Object{Name: "lock-tfstate-default-s", Spec: []byte(`{"holderIdentity": "dead"}`)})
	must(t, r.init())
	must(t, r.ForceUnlock(t.Context(), r.op))
	if r.op.Locks.HasStale() {
		t.Error("the backend's lock counts as stale, although nothing shows that a dead host holds it")
	}
}

// heldBy returns the case of a script in which the probe of the lock names this host.
func heldBy(host string) string {
	return `state) printf 'Error: Error acquiring the state lock\n\nLock Info:\n  ID: real\n  Who: root@` + host + `\n' >&2; exit 1 ;;`
}

// afterKill returns a run after its init. The pod dead-pod has left the Lease.
func afterKill(t *testing.T, cases string) *run {
	r := ownRun(t, fakeapi.New(t), naming.Apply)
	r.stale = "dead"
	r.cases = cases
	lease := metav1.ObjectMeta{Name: "lock-tfstate-default-s", Annotations: map[string]string{lock.InfoAnnotation: `{"ID": "dead", "Who": "captf-runner@dead-pod"}`}}
	r.Put("leases", fakeapi.Object{ObjectMeta: lease, Spec: []byte(`{"holderIdentity": "dead"}`)})
	must(t, r.init())
	return r
}

func TestOwnBackendsLockIsReleasedOnlyIfTheDeadPodHoldsIt(t *testing.T) {
	for host, released := range map[string]bool{"dead-pod": true, "laptop": false} {
		r := afterKill(t, heldBy(host))
		must(t, r.ForceUnlock(t.Context(), r.op))
		if r.hasRun("force-unlock") != released {
			t.Errorf("%s holds the lock, want it released: %t\n%s", host, released, r.log)
		}
	}
}

func TestOnlyAReleaseOnConsulIsWaitedOut(t *testing.T) {
	for _, tt := range []struct {
		kind, host string
		waits      bool
	}{{"consul", "dead-pod", true}, {"consul", "laptop", false}, {"s3", "dead-pod", false}} {
		r, patience := afterKill(t, heldBy(tt.host)), consulLockDelay
		if r.Settings.Kind = tt.kind; tt.waits {
			patience = time.Second / 2
		}
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		if err := r.ForceUnlock(ctx, r.op); (ctx.Err() != nil) != tt.waits {
			t.Errorf("%+v: %v, %v", tt, ctx.Err(), err)
		}
		cancel()
	}
}

func TestDeadPodIsForgottenOnlyWithEvidence(t *testing.T) {
	const refused = "echo 'Error: googleapi: Error 401' >&2; exit 1 ;;"
	const begins = `echo '{"type": "refresh_start", "@level": "info", "@message": "m", "hook": {"resource": {"addr": "a.b"}}}'; `
	for name, tt := range map[string]struct {
		probe, command string
		locks, isKept  bool
	}{
		"a refusal":                {"state) " + refused, refused, true, true},
		"no holder":                {"state) echo 'Error: Error acquiring the state lock' >&2; exit 1 ;;", refused, true, true},
		"no host":                  {heldBy(""), refused, true, true},
		"another host":             {heldBy("laptop"), refused, true, false},
		"a free lock":              {"", refused, true, false},
		"a command succeeds":       {"state) " + refused, ";;", true, false},
		"one that takes no lock":   {"state) " + refused, ";;", false, true},
		"one that locks and fails": {"state) " + refused, begins + refused, true, false},
	} {
		r := afterKill(t, tt.probe+" apply) "+tt.command)
		must(t, r.ForceUnlock(t.Context(), r.op))
		_, _ = r.op.Locks.Run(t.Context(), step.Command{Name: step.Refresh, Args: runtime.Args.RefreshOnly, Locks: tt.locks})
		if r.proxy.HasDead() != tt.isKept {
			t.Errorf("%s: want the dead pod kept: %t\n%s", name, tt.isKept, r.log)
		}
	}
}

// operate runs init and the operation, and lets the next run start.
func (r *run) operate() error {
	err := r.init()
	if err == nil {
		err = r.Run(r.t.Context(), r.op, false)
	}
	r.Leave(r.t.Context())
	return err
}

// stackOn is a run of the stack with this suffix, on an S3 backend with these settings.
func stackOn(t *testing.T, server *fakeapi.Server, op naming.Op, suffix string, settings ...string) *run {
	r := ownRun(t, server, op)
	r.run.BackendConfig[0] = "secret_suffix=" + suffix
	r.run.BackendConfig = append(r.run.BackendConfig, settings...)
	return r
}

func TestTwoStacksAreNotTiedToOneState(t *testing.T) {
	server := fakeapi.New(t)
	must(t, stackOn(t, server, naming.Apply, "s", "key=a", "endpoint=http://one").operate())
	for _, op := range []naming.Op{naming.Plan, naming.Apply, naming.Destroy, naming.Drift} {
		wantRefusal(t, stackOn(t, server, op, "twin", "key=a", "endpoint=http://one").operate(), "captf state forget --suffix s ")
	}
	if server.Has("secrets/tfstate-default-twin") {
		t.Error("a refused run has left a pointer")
	}
	must(t, stackOn(t, server, naming.Apply, "other-key", "key=b", "endpoint=http://one").operate())
	must(t, stackOn(t, server, naming.Apply, "other-server", "key=a", "endpoint=http://two").operate())
	wantRefusal(t, stackOn(t, server, naming.Plan, "s", "key=a", "endpoint=http://three").operate(), "name another state")
}

func TestPointerOfAnOlderRunnerFitsAnyServer(t *testing.T) {
	server := fakeapi.New(t)
	apply := func(suffix, endpoint string) *run {
		return stackOn(t, server, naming.Apply, suffix, "endpoint="+endpoint)
	}
	must(t, apply("s", "http://one").operate())
	delete(server.Objects[stateKey].Annotations, "captf.io/state-server")
	wantRefusal(t, apply("new", "http://two").operate(), "apply it once")
	own := apply("s", "http://one")
	must(t, own.operate())
	if own.op.Found.StateMayBeForeign {
		t.Error("the stack counts as never applied")
	}
	must(t, apply("new", "http://two").operate())
}

func TestStacksThatStartAtOnceDoNotShareAState(t *testing.T) {
	server := fakeapi.New(t)
	slow := stackOn(t, server, naming.Apply, "s")
	must(t, slow.init())
	must(t, stackOn(t, server, naming.Apply, "fast").operate())
	wantRefusal(t, slow.Run(t.Context(), slow.op, false), "--suffix fast")
	if tied := server.Objects[stateKey].Annotations[naming.AnnotationLocation]; tied != "" || slow.hasRun("apply") {
		t.Errorf("it is tied to %q, or has applied", tied)
	}
}

func TestOnlyAnApplyMakesAStateTheStacksOwn(t *testing.T) {
	for op, staysForeign := range map[naming.Op]bool{naming.Apply: false, naming.Refresh: true} {
		server := fakeapi.New(t)
		first, next := ownRun(t, server, op), ownRun(t, server, naming.Destroy)
		first.cases = "state) echo '" + stateText(resource) + "' ;;"
		must(t, first.operate())
		must(t, next.init())
		if !server.Has(stateKey) || next.op.Found.StateMayBeForeign != staysForeign {
			t.Errorf("after %s, the state may be foreign: %t", op, next.op.Found.StateMayBeForeign)
		}
	}
}

func TestRestoredPointerDoesNotRefuseItsOwnStack(t *testing.T) {
	server := fakeapi.New(t)
	apply := func(suffix, name string) error {
		labels := fmt.Sprintf(`labels={%q="TerraformCluster",%q=%q}`, naming.LabelOwnerKind, naming.LabelOwnerName, name)
		return stackOn(t, server, naming.Apply, suffix, labels).operate()
	}
	must(t, apply("of-the-old-namespace", "prod"))
	wantRefusal(t, apply("other", "stage"), "the stack prod")
	must(t, apply("s", "prod"))
}
