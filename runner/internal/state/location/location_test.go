package location

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/reporting/report"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// run is an apply on the state ns/s. Its runtime is a script, which notes its commands.
type run struct {
	*fakeapi.Server
	*Location
	t     *testing.T
	top   string
	log   *strings.Builder
	op    *operation.Operation // set by prepare
	block string               // the root
	stale string               // the ID of a dead run's lock
	cases string               // of the script
}

const (
	s3Block   = "terraform {\n backend \"s3\" {}\n}\n"
	resource  = `{"mode": "managed", "type": "a", "name": "b", "instances": [{"attributes": {"id": "1"}}]}`
	encrypted = `{"serial": 1, "lineage": "l", "encrypted_data": "AAAA", "encryption_version": "v0"}`
	stateKey  = "secrets/tfstate-default-s"
)

func newRun(t *testing.T) *run { return runOn(t, fakeapi.New(t)) }

func runOn(t *testing.T, server *fakeapi.Server) *run {
	r := &run{Server: server, t: t, top: t.TempDir(), log: &strings.Builder{}}
	con, stop := console.New(io.Discard, false, slog.NewTextHandler(r.log, nil)), runtime.NewStop(time.Minute)
	steps := &step.Runner{Console: con, Stop: stop, Report: report.New(result.Result{}, con, stop), Budget: &timeout.LockBudget{OnUse: func(time.Duration) {}}}
	r.write("kubeconfig", fmt.Sprintf(`{"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c"}}], "clusters": [{"name": "c", "cluster": {"server": %q}}]}`, r.URL))
	config := []string{"secret_suffix=s", "config_path=" + filepath.Join(r.top, "kubeconfig")}
	r.Location = New(Run{Op: naming.Apply, BackendConfig: config}, backend.Sources{PodNamespace: "ns"}, steps)
	return r
}

// ownRun is a run on its root's own backend, beside those Secrets.
func ownRun(t *testing.T, server *fakeapi.Server, op naming.Op) *run {
	r := runOn(t, server)
	r.block, r.from.OwnBackend, r.run.Op = s3Block, true, op
	return r
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantRefusal(t *testing.T, err error, says string) {
	t.Helper()
	if failure.ReasonOf(err) != result.ReasonUsage || !strings.Contains(err.Error(), says) {
		t.Errorf("want a refusal with %q: %v", says, err)
	}
}

func (r *run) write(name, text string) { filetest.Put(r.t, filepath.Join(r.top, name), text) }

func stateText(resources string) string {
	return `{"version": 4, "terraform_version": "1.9.1", "serial": 1, "lineage": "l", "resources": [` + resources + `]}`
}

func (r *run) putState(name, text string) {
	meta := metav1.ObjectMeta{Name: name, Labels: naming.BackendSelector("s", nil)}
	r.Put("secrets", fakeapi.Object{ObjectMeta: meta, Data: map[string][]byte{state.DataKey: tfstate.Compress([]byte(text))}})
}

// prepare takes the steps before init, in the runner's order.
func (r *run) prepare() error {
	ctx, dir := r.t.Context(), workdir.At(filepath.Join(r.top, "work"))
	filetest.Put(r.t, filepath.Join(dir.Root, "main.tf"), r.block)
	must(r.t, os.MkdirAll(dir.Data(), 0o700))
	script := `echo "$1" >>` + r.top + `/commands; case $1 in ` + r.cases + `
		version) echo '{"terraform_version": "1.15.5"}' ;; init) echo 'It has been successfully initialized!' ;; esac`
	root, err := input.Read(ctx, input.Sources{Bin: []string{"sh", "-c", script, "sh"}, Environ: r.from.Environ, PassEnv: []string{"TF_ENCRYPTION"}}, dir, r.steps.Console, r.steps.Stop)
	must(r.t, err)
	if err := r.ReadFlags(dir); err != nil {
		return err
	}
	if err := r.Choose(ctx, root.Module, dir); err != nil {
		return err
	}
	if err := r.CheckMounted(filepath.Join(r.top, "src")); err != nil {
		return err
	}
	if _, err := r.Settings.Declare(root.Module, dir); err != nil {
		return err
	}
	if err := r.Connect(dir); err != nil {
		return err
	}
	r.steps.Runtime, err = root.Runtime(r.Settings.KindForEnv(), r.Settings.Env)
	must(r.t, err)
	locks, _ := r.Track(r.stale)
	r.op = operation.New(operation.Config{Op: r.run.Op, Dir: dir, Root: root, Backend: r.Backend, Steps: r.steps, Locks: locks})
	return r.CheckWorkspaceInSecrets(ctx)
}

func (r *run) init() error {
	if err := r.prepare(); err != nil {
		return err
	}
	return r.Init(r.t.Context(), r.op)
}

func (r *run) hasRun(command string) bool {
	text, _ := os.ReadFile(filepath.Join(r.top, "commands"))
	return slices.Contains(strings.Fields(string(text)), command)
}

func kubernetesBlock(setting string) string {
	return "terraform {\n backend \"kubernetes\" { " + setting + " }\n}\n"
}

func TestStateInThePodsNamespaceIsNotPassedOver(t *testing.T) {
	for resources, refused := range map[string]bool{resource: true, "": false} {
		r := newRun(t)
		r.block = kubernetesBlock(`namespace = "states"`)
		r.putState("tfstate-default-s", stateText(resources))
		if err := r.prepare(); refused {
			wantRefusal(t, err, "namespace=ns")
		} else if err != nil || r.Cluster.Namespace() != "states" || r.IsBesidePod() {
			t.Errorf("beside an empty state: %v", err)
		}
	}
}

func TestNamespaceThatCannotBeLookedIntoIsNotPassedOver(t *testing.T) {
	r := newRun(t)
	r.block = kubernetesBlock("\nnamespace = \"states\"\ntoken = var.token\n")
	wantRefusal(t, r.prepare(), "cannot tell")

	r = newRun(t)
	r.block = kubernetesBlock(`namespace = "states"`)
	r.Fail("GET "+stateKey, http.StatusInternalServerError)
	if err := r.prepare(); failure.ReasonOf(err) != result.ReasonBackend {
		t.Errorf("during an outage: %v", err)
	}
}

func TestRootsOwnSuffixIsNotReplacedByAnEmptyState(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*run)
		want   result.Reason
	}{
		"no state":           {func(*run) {}, result.ReasonUsage},
		"a state":            {func(r *run) { r.putState("tfstate-default-s", stateText(resource)) }, ""},
		"a restore":          {func(r *run) { r.run.Op = naming.Restore }, ""},
		"a rendered root":    {func(r *run) { r.from.OwnBackend = false }, ""},
		"unread":             {func(r *run) { r.Fail("GET "+stateKey, http.StatusForbidden) }, result.ReasonRBAC},
		"a computed setting": {func(r *run) { r.block = kubernetesBlock("\nsecret_suffix = \"own\"\ntoken = var.token\n") }, result.ReasonUsage},
	} {
		r := newRun(t)
		r.block, r.from.OwnBackend = kubernetesBlock(`secret_suffix = "own"`), true
		row.change(r)
		if err := r.prepare(); failure.ReasonOf(err) != row.want || (err == nil) != strings.Contains(r.log.String(), "remove secret_suffix") {
			t.Errorf("%s: %v\n%s", name, err, r.log)
		}
	}
}

func TestStackIsNotMovedByOtherSettings(t *testing.T) {
	r := newRun(t)
	r.run.Stack = "prod"
	wantRefusal(t, r.prepare(), "contradicts --stack")

	r = newRun(t)
	r.run.Stack, r.run.BackendConfig, r.block = "prod", nil, kubernetesBlock(`secret_suffix = "own"`)
	wantRefusal(t, r.prepare(), "contradicts --stack")

	r = newRun(t)
	r.run.Stack, r.from.PodNamespace = "prod", ""
	wantRefusal(t, r.prepare(), "works in a pod")

	r = newRun(t)
	r.run.BackendConfig = append(r.run.BackendConfig, "secret_suffix=other")
	wantRefusal(t, r.prepare(), "given twice")
}

func TestOnlyAStateInSecretsIsTheRunnersBackend(t *testing.T) {
	server := fakeapi.New(t)
	inSecrets, own, dry := runOn(t, server), ownRun(t, server, naming.Apply), runOn(t, server)
	dry.run.DryRun = true
	must(t, errors.Join(inSecrets.prepare(), own.prepare(), dry.prepare()))
	if inSecrets.Backend != inSecrets.Cluster || own.Backend != (backend.Opaque{}) || own.Cluster == nil || dry.Cluster != nil {
		t.Errorf("the backends are %T and %T, and a dry run has %v", inSecrets.Backend, own.Backend, dry.Cluster)
	}
}

func TestOwnBackendIsNotRunWithoutItsSecrets(t *testing.T) {
	for _, isOwn := range []bool{true, false} {
		r := newRun(t)
		r.write("kubeconfig", "{")
		if isOwn {
			r.block, r.from.OwnBackend = s3Block, true
		}
		if err := r.prepare(); errors.Is(err, kubernetes.ErrNoAccess) != isOwn || r.Cluster != nil {
			t.Errorf("own: %t: %v", isOwn, err)
		}
	}
}

func TestRunnerReadsTheLockOfAnHTTPBackend(t *testing.T) {
	r := newRun(t)
	r.from.Kind, r.run.BackendConfig = "http", []string{"address=" + r.URL}
	if err := r.prepare(); err != nil || r.Backend == (backend.Opaque{}) || r.Cluster != nil {
		t.Errorf("the backend is %T: %v", r.Backend, err)
	}
}

func TestOnlyTheStaleLockIsReleased(t *testing.T) {
	for _, isOwn := range []bool{true, false} {
		for stale, released := range map[string]bool{"dead": true, "other": false} {
			r := newRun(t)
			if isOwn {
				r = ownRun(t, r.Server, naming.Apply)
			}
			r.Put("leases", fakeapi.Object{Name: "lock-tfstate-default-s", Spec: []byte(`{"holderIdentity": "dead"}`)})
			r.stale = stale
			if err := r.init(); err == nil {
				must(t, r.ForceUnlock(t.Context(), r.op))
			}
			if strings.Contains(string(r.Objects[lockKey].Spec), "dead") == released {
				t.Errorf("own: %t, with the ID %s: the lock is %s", isOwn, stale, r.Objects[lockKey].Spec)
			}
		}
	}
}

func TestRequestBeforeTheConnectionIsNotSkipped(t *testing.T) {
	r := newRun(t)
	must(t, r.ReadFlags(workdir.At(r.top)))
	r.run.InitRetries = 1
	tries, refusal := 0, failure.New(result.ReasonCopy, "", errors.New("a copy"))
	err := r.AskEarly(t.Context(), "asking", func(context.Context, *kubernetes.Backend) error { tries++; return refusal })
	if failure.ReasonOf(err) != result.ReasonCopy || tries != 1 {
		t.Errorf("after %d tries: %v", tries, err)
	}
}

func TestBackendsCredentialsAreMasked(t *testing.T) {
	r := newRun(t)
	r.run.BackendConfig = append(r.run.BackendConfig, "token=the-backends-token")
	must(t, r.prepare())
	if got := r.steps.Console.Secrets.String("the-backends-token"); strings.Contains(got, "token") {
		t.Errorf("the log would show %s", got)
	}
}

func TestInitHasToOpenTheBackendThatTheRunMeans(t *testing.T) {
	r := newRun(t)
	r.cases = `init) echo '{"backend": {"type": "consul"}}' >"$TF_DATA_DIR/terraform.tfstate" ;;`
	wantRefusal(t, r.init(), `configured backend "consul"`)
}

func TestStateCountsAsPlainTextOnlyOnEvidence(t *testing.T) {
	own := func(r *run) { r.block, r.from.OwnBackend = s3Block, true }
	for name, row := range map[string]struct {
		change  func(*run)
		isPlain bool
	}{
		"plain": {func(r *run) { r.putState("tfstate-default-s", stateText("")) }, true},
		"encrypted": {func(r *run) {
			r.putState("tfstate-default-s", encrypted)
		}, false},
		"unread":              {func(r *run) { r.Fail("GET "+stateKey, http.StatusForbidden) }, false},
		"own":                 {own, true},
		"own, with a block":   {func(r *run) { own(r); r.block += "terraform {\n encryption {}\n}" }, false},
		"own, with a setting": {func(r *run) { own(r); r.from.Environ = []string{"TF_ENCRYPTION={}"} }, false},
	} {
		r := newRun(t)
		row.change(r)
		must(t, r.prepare())
		if err := r.CheckPlainText(t.Context(), r.op.Root); (err == nil) != row.isPlain {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOnlyAStateInSecretsWithCheckpointsIsRelayed(t *testing.T) {
	for name, row := range map[string]struct {
		own  bool
		when recorder.Checkpoints
		want bool
	}{
		"in Secrets":          {when: recorder.CheckpointsAlways, want: true},
		"without checkpoints": {when: recorder.CheckpointsNever},
		"in its own backend":  {when: recorder.CheckpointsAlways, own: true},
	} {
		r := newRun(t)
		if row.own {
			r = ownRun(t, r.Server, naming.Apply)
		}
		r.putState("tfstate-default-s", stateText(""))
		r.cases = "version) echo Terraform v1.15.5 ;;"
		must(t, r.prepare())
		filetest.Put(t, r.dir.Configured(), `{"backend": {"type": "kubernetes"}}`)
		r.op.Checkpoints = row.when
		r.StartRelay(t.Context(), r.op)()
		if (r.op.Relay != nil) != row.want {
			t.Errorf("%s: relayed: %t\n%s", name, !row.want, r.log)
		}
	}
}
