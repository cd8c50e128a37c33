package runner

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/pod"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// podRun is a run with --unlock-stale as PID 1 of the pod "me", on the state with the suffix "s". Its runtime
// fails in init, so a run that was let through ends with reachedInit. While there is no state, the runner releases a
// stale lock before that.
type podRun struct {
	*fakeapi.Server
	t       *testing.T
	dir     string
	options Options
	environ []string
	log     strings.Builder
	process pod.Process
	stack   *backend.Stack // as if --stack had been given, whose own settings work only in a real pod
}

const (
	reachedInit = result.ExitFailed
	oneRunner   = `{"containers": [{}], "terminationGracePeriodSeconds": 30}`
	lockLease   = "leases/lock-tfstate-default-s"
	podLease    = "leases/captf-pod-s"
)

func newPodRun(t *testing.T) *podRun {
	dir := filetest.Tree(t, map[string]string{"src/main.tf": "", "account/namespace": "ns"})
	r := &podRun{Server: fakeapi.New(t), t: t, dir: dir, process: pod.Process{PID: 1, Host: "me", Account: filepath.Join(dir, "account")}}
	r.options = Options{
		Op: naming.Apply, Root: filepath.Join(dir, "src"), Bin: []string{"false"}, Workdir: filepath.Join(dir, "work"), Result: filepath.Join(dir, "result"),
		BackendConfig: []string{"secret_suffix=s", "namespace=ns", "host=" + r.URL}, UnlockStale: true, LockTimeout: 20 * time.Millisecond,
	}
	r.token(`{"namespace": "ns", "pod": {"name": "me", "uid": "uid"}}`)
	r.pod("me", lock.PodRunning, oneRunner)
	return r
}

func (r *podRun) write(name, text string) { filetest.Put(r.t, filepath.Join(r.dir, name), text) }

func (r *podRun) token(binding string) {
	r.write("account/token", "header."+base64.RawURLEncoding.EncodeToString([]byte(`{"kubernetes.io": `+binding+`}`))+".signature")
}

// pod stores a pod whose container has ended, which must count for nothing.
func (r *podRun) pod(name string, phase lock.PodPhase, spec string) {
	status := fmt.Appendf(nil, `{"phase": %q, "containerStatuses": [{"name": "runner", "state": {"terminated": {"exitCode": 137}}}]}`, phase)
	r.Put("pods", fakeapi.Object{Name: name, UID: "uid", Spec: []byte(spec), Status: status})
}

func (r *podRun) lease(key, holder string, annotations map[string]string) {
	meta := metav1.ObjectMeta{Name: filepath.Base(key), Annotations: annotations}
	r.Put("leases", fakeapi.Object{ObjectMeta: meta, Spec: fmt.Appendf(nil, `{"holderIdentity": %q}`, holder)})
}

// lockedBy stores a lock with the ID lock-id.
func (r *podRun) lockedBy(host string) {
	r.lease(lockLease, "lock-id", map[string]string{lock.InfoAnnotation: `{"ID": "lock-id", "Who": "captf@` + host + `"}`})
}

// turnOf records a run with the ID run-id, in the format that is stored.
func (r *podRun) turnOf(pod string, earlier ...string) {
	r.lease(podLease, "run-id", map[string]string{"captf.io/pod": pod, "captf.io/earlier-pods": strings.Join(earlier, " ")})
}

// state stores a state with these resources, in JSON.
func (r *podRun) state(suffix, owner, resources string) {
	meta := metav1.ObjectMeta{Name: naming.StateSecret(suffix, 0), Labels: naming.BackendSelector(suffix, map[string]string{naming.LabelOwnerName: owner})}
	text := `{"version": 4, "terraform_version": "1.9.1", "serial": 1, "lineage": "l", "resources": [` + resources + `]}`
	r.Put("secrets", fakeapi.Object{ObjectMeta: meta, Data: map[string][]byte{state.DataKey: tfstate.Compress([]byte(text))}})
}

func (r *podRun) newSetup(host Host) *setup {
	s := newSetup(r.t.Context(), r.options, host, r.process)
	s.location.Stack = r.stack
	return s
}

// ends makes the run, which must end with this exit code and an error that has these texts.
func (r *podRun) ends(code int, texts ...string) *setup {
	r.t.Helper()
	s := r.newSetup(Host{Environ: r.environ, Log: slog.New(slog.NewTextHandler(&r.log, nil))})
	defer s.close()
	res, err := s.run(r.t.Context())
	if res.ExitCode() != code || (len(res.Steps) > 0) != (code == reachedInit) {
		r.t.Errorf("exit %d after the steps %v, want %d: %v", res.ExitCode(), res.Steps, code, err)
	}
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(err), text) {
			r.t.Errorf("the error lacks %q: %v", text, err)
		}
	}
	return s
}

func (r *podRun) wantLocked(want bool) {
	r.t.Helper()
	if got := strings.Contains(string(r.Objects[lockLease].Spec), "lock-id"); got != want {
		r.t.Errorf("the lock is held: %t, want %t", got, want)
	}
}

func (r *podRun) wantRecord(pod, earlier string) {
	r.t.Helper()
	got := r.Objects[podLease]
	if got.Annotations["captf.io/pod"] != pod || got.Annotations["captf.io/earlier-pods"] != earlier || len(got.Labels) > 0 {
		r.t.Errorf("the record is %v with the labels %v, want the pod %q after %q", got.Annotations, got.Labels, pod, earlier)
	}
}
