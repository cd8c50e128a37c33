//go:build matrix

package relay

import (
	"crypto/rand"
	"encoding/base64"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestMain(m *testing.M) { harness.Main(m) }

// chain makes three resources, one after the other.
const chain = `
variable "round" { default = 1 }
resource "terraform_data" "a" { input = var.round }
resource "terraform_data" "b" { input = terraform_data.a.output }
resource "terraform_data" "c" { input = "${terraform_data.b.output} ${terraform.workspace}" }
`

// site is a state that an init has made, behind a proxy with faults. Its applies run as in a pod.
type site struct {
	*harness.Fixture
	kube   *harness.Kubernetes
	faults *harness.Faults
}

func newSite(t *testing.T, runtime tools.Runtime) site {
	f, k, faults := harness.FaultyCluster(t, runtime)
	f.Write(t, "terraform.tfvars.json", "{}")
	f.Write(t, "main.tf", chain)
	f.Env = append(f.Env, harness.Relayed...)
	f.Must(t, 0, "exec", "--", "state", "list")
	return site{f, k, faults}
}

func byRunner(r *http.Request) bool { return r.UserAgent() == "captf-runner" }

// countSaves counts the writes of the state from now on.
func (s site) countSaves() (relayed, direct *atomic.Int32) {
	relayed, direct = new(atomic.Int32), new(atomic.Int32)
	s.faults.Harms(func(r *http.Request) harness.Fate {
		switch {
		case s.kube.WritesSecret(r) && byRunner(r):
			relayed.Add(1)
		case s.kube.WritesSecret(r):
			direct.Add(1)
		}
		return harness.Passes
	})
	return relayed, direct
}

// bare runs a command of a runtime on the state, with its own backend.
func (s site) bare(t *testing.T, runtime tools.Runtime, args ...string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	harness.Overwrite(t, filepath.Join(dir, "main.tf"), "terraform {\n  backend \"kubernetes\" {}\n}\n"+chain)
	run := func(args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), runtime.Path, args...)
		cmd.Dir = dir
		cmd.Env = []string{"HOME=" + dir, "CHECKPOINT_DISABLE=1"}
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	if out, err := run(append([]string{"init"}, s.kube.Flags()...)...); err != nil {
		t.Fatalf("bare init: %v\n%s", err, out)
	}
	return run(args...)
}

// The relay rests on a behaviour that no runtime promises.
func TestWhichPathEachReleaseTakes(t *testing.T) {
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			s := newSite(t, release.Runtime)
			secret := s.kube.Secret(t)
			secret.Data["other"] = []byte("key")
			secret.Annotations["other"] = "annotation"
			if _, err := s.kube.Server.Clientset().CoreV1().Secrets(secret.Namespace).Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
				t.Fatal(err)
			}
			relayed, direct := s.countSaves()
			s.Must(t, 0, "apply")
			flags := []string{"--plan-key-file", s.PlanKey(t), "--var", "round=2"}
			hash := s.Must(t, 0, "plan", flags...).Result.Plan.Hash
			o := s.Must(t, 0, "apply", append(flags, "--expect-plan", hash)...)

			t.Logf("%d saves through the relay, %d by the runtime's own backend", relayed.Load(), direct.Load())
			hasCheckpoints := o.Result.Checkpoint == result.CheckpointOn
			if hasCheckpoints != (relayed.Load() >= 6) || hasCheckpoints != (direct.Load() == 0) || hasCheckpoints != (release.String() != "terraform-1.5.7") {
				t.Errorf("want the relay if and only if checkpoints work\n%s", o)
			}
			if now := s.kube.Secret(t); string(now.Data["other"]) != "key" || !cmp.Equal(now.Annotations, secret.Annotations) || !cmp.Equal(now.Labels, secret.Labels) {
				t.Errorf("the Secret has lost something: %v", now.ObjectMeta)
			}
			if out, err := s.bare(t, release.Runtime, "plan", "-var", "round=2", "-detailed-exitcode"); err != nil {
				t.Errorf("the bare runtime: %v\n%s", err, out)
			}
			if recorded, _ := os.ReadFile(filepath.Join(s.Dir, "work", ".terraform", "terraform.tfstate")); !strings.Contains(string(recorded), `"kubernetes"`) {
				t.Errorf("init's file is not back: %s", recorded)
			}
		})
	}
}

func TestRuntimeThatRefusesTheRelayUsesItsOwnBackend(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0])
	s.Stub(t, `if grep -qs '"type":"http"' "$TF_DATA_DIR/terraform.tfstate"; then echo 'Error: Backend initialization required' >&2; exit 1; fi
exec "$REAL" "$@"`)
	relayed, direct := s.countSaves()
	o := s.Must(t, 0, "apply", "--guard-deletes")
	if relayed.Load() > 0 || direct.Load() == 0 || strings.Count(o.Stderr, "in place of the runner's relay") != 1 {
		t.Errorf("%d saves through the relay, and %d without\n%s", relayed.Load(), direct.Load(), o)
	}
}

// Each write of the Lease or the state is cut off once before it arrives, and once after.
func TestKillAtEachWrite(t *testing.T) {
	released := tools.BuildRelease(t, "fbfa05a081bc96d03ec6d980021faedda874f19f", "./cmd/captf-runner")
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for n := int32(1); ; n++ {
			for _, fate := range []harness.Fate{harness.Hangs, harness.Unanswered} {
				s := newSite(t, runtime)
				var unlocks atomic.Bool
				nth := harness.Nth(n, harness.Either(harness.WritesLease, s.kube.WritesSecret), fate)
				s.faults.Harms(func(r *http.Request) harness.Fate {
					got := nth(r)
					if got != harness.Passes {
						unlocks.Store(n > 1 && harness.WritesLease(r))
					}
					return got
				})
				l := s.Start(t, "apply")
				l.Await(t, "the write is cut off", func() bool { return s.faults.Stalls() > 0 })
				l.KillPod(t)
				s.faults.Harms(nil)
				wantLock := !(n == 1 && fate == harness.Hangs) && !(unlocks.Load() && fate == harness.Unanswered)
				s.wantOthersToGoOn(t, released, wantLock)
				if unlocks.Load() && fate == harness.Unanswered {
					return
				}
			}
		}
	})
}

// wantOthersToGoOn checks that both bare runtimes read the state and see the lock, and that an older runner finishes the apply.
func (s site) wantOthersToGoOn(t *testing.T, released string, wantLock bool) {
	t.Helper()
	id := s.kube.Holder(t)
	if (id != "") != wantLock {
		t.Fatalf("the lock is held by %q", id)
	}
	saved := harness.ParseState(t, s.kube.State(t)).Addresses()
	for _, runtime := range tools.Runtimes(t) {
		if out, err := s.bare(t, runtime, "state", "list"); err != nil || !cmp.Equal(strings.Fields(out), append([]string{}, saved...)) {
			t.Errorf("%s lists %q, want %q: %v", runtime.Name, out, saved, err)
		}
		if out, err := s.bare(t, runtime, "plan", "-no-color"); (err != nil && strings.Contains(out, id)) != wantLock {
			t.Errorf("%s, with the lock %q: %v\n%s", runtime.Name, id, err, out)
		}
	}
	older := *s.Fixture
	older.Binary = released
	older.Dir = t.TempDir()
	harness.WantChanges(t, older.Must(t, 0, "apply", "--force-unlock", id), result.Changes{Add: 3 - len(saved)})
}

// ballast returns a text that has about this size when it is compressed.
func ballast(size int) string {
	random := make([]byte, size)
	_, _ = rand.Read(random)
	return base64.StdEncoding.EncodeToString(random)
}

func TestStateThatOutgrowsASecret(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime)
		text := ballast(1_100_000)
		s.Write(t, "ballast", text)
		s.Write(t, "main.tf", `resource "terraform_data" "a" { triggers_replace = file("ballast") }`)
		_, direct := s.countSaves()
		o := s.Run(t, "apply", "--lock-timeout", "0")
		if runtime.Name == "tofu" {
			if state := o.Result.State; o.Code != result.ExitPerson || state == nil || !state.TooLarge || state.Saved != result.SavedRescued {
				t.Errorf("want a rescue of a state that is too large\n%s", o)
			}
			return
		}
		s.kube.Read(t, naming.StateSecret(s.kube.Suffix, 1))
		if pulled, err := s.bare(t, runtime, "state", "pull"); o.Code != 0 || direct.Load() > 0 || err != nil || !strings.Contains(pulled, text) {
			t.Errorf("the bare runtime reads %d bytes: %v\n%s", len(pulled), err, o)
		}
	})
}
