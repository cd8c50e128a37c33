//go:build matrix

package damage

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

const deadID = "6f1d0c52-93b7-4e0a-8c11-5a2f7d9e4b36"

func strayCopy(t *testing.T, s *site) {
	s.store.PutChunk(t, s.name(0)+"-backup", s.store.Secret(t, 0).Data["tfstate"])
}

func emptyPart(t *testing.T, s *site) { s.store.PutChunk(t, s.name(1), nil) }

func surplusAfterGap(t *testing.T, s *site) { s.store.PutChunk(t, s.name(2), []byte("old")) }

func without(part int) func(*testing.T, *site) {
	return func(t *testing.T, s *site) { s.remove(t, part) }
}

func edited(part int, edit func([]byte) []byte) func(*testing.T, *site) {
	return func(t *testing.T, s *site) {
		s.store.Change(t, part, func(secret *corev1.Secret) { secret.Data["tfstate"] = edit(secret.Data["tfstate"]) })
	}
}

func wrongChecksum(data []byte) []byte { data[len(data)-8] ^= 1; return data }
func firstHalf(data []byte) []byte     { return data[:len(data)/2] }
func notJSON([]byte) []byte            { return statetest.Gzip([]byte("<html>")) }

// Each kind of damage stops the runner and the launcher, with a free lock and with a dead holder,
// and a Job that the launcher makes restores it.
func TestDamage(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, runtime string
		size          int
		damage        func(*testing.T, *site)
		op, says      string // says follows the name of the first Secret
	}{
		{"a copy with the labels", terraform, small, strayCopy, "drift", "-backup has the labels"},
		{"an empty part", terraform, small, emptyPart, "apply", "-part-1 has no data"},
		{"an empty part", terraform110, small, emptyPart, "destroy", "-part-1 has no data"},
		{"a surplus chunk after a gap", terraform, small, surplusAfterGap, "refresh", "-part-2 follows a gap"},
		{"a wrong checksum", terraform, small, edited(0, wrongChecksum), "apply", " cannot be read"},
		{"a wrong checksum", tofu, small, edited(0, wrongChecksum), "apply", " cannot be read"},
		{"cut short", terraform, small, edited(0, firstHalf), "apply", " is cut short"},
		{"not JSON", tofu, small, edited(0, notJSON), "apply", " cannot be read"},
		{"the first chunk missing", terraform, large, without(0), "apply", " is missing"},
		{"a middle chunk missing", terraform110, large, without(1), "apply", "-part-1 is missing"},
		{"the last chunk missing", terraform, large, without(2), "apply", "-part-2 is missing"},
	}
	for _, tt := range tools.Thin(tests) {
		t.Run(tt.name+"/"+tt.runtime, func(t *testing.T) {
			t.Parallel()
			s := applied(t, tt.runtime, tt.size)
			c := newController(s)
			backup := c.backUp(t)
			tt.damage(t, s)
			damaged := s.digests(t, listed)

			wantPerson(t, s.Run(t, tt.op), result.ReasonStateDamaged, s.name(0)+tt.says)
			s.kube.Hold(t, deadID, "runner@"+c.deadPod(t))
			wantPerson(t, s.Run(t, tt.op, "--force-unlock", deadID), result.ReasonStateDamaged, s.name(0)+tt.says, "--force-unlock "+deadID)
			if s.kube.Holder(t) != deadID {
				t.Error("the lock that protects the state was released")
			}
			c.wantRefused(t, "State")
			s.wantUnchanged(t, damaged)

			c.restore(t, backup, "")
			s.wantOriginal(t)
			s.wantKept(t, damaged)
			c.wantAllowed(t)
		})
	}
}

// If only a Secret beside the state is at fault, the runner and the doctor name the same command,
// and that is enough.
func TestWayOutWithoutRestore(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(*testing.T, *site){"copy": strayCopy, "empty": emptyPart, "gap": surplusAfterGap} {
		t.Run(name, func(t *testing.T) {
			s := applied(t, terraform, small)
			damage(t, s)
			command := s.Must(t, result.ExitPerson, "apply").Result.Error.Tail
			_, command, _ = strings.Cut(command, "kubectl ")
			s.doctor(t, 1, command)
			s.kubectl(t, command)
			harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
			s.doctor(t, 0)
		})
	}
}

func (s *site) kubectl(t *testing.T, args string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), tools.Bin(t, "kubectl"), strings.Fields(args)...)
	cmd.Env = s.adminEnv(t)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("kubectl %s: %v\n%s", args, err, out)
	}
}

func TestSurplusChunkIsNoDamage(t *testing.T) {
	t.Parallel()
	for _, runtime := range []string{terraform, tofu} {
		s := applied(t, runtime, small)
		s.store.PutChunk(t, s.name(1), []byte(ballast(1000)))
		s.wantOriginal(t)
		newController(s).wantAllowed(t)
		calls := s.Record(t)
		harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
		if got := calls.Calls(t); len(got) != 2 {
			t.Errorf("%s: %d commands, want only init and apply", runtime, len(got))
		}
	}
}

func TestEncryptedState(t *testing.T) {
	t.Parallel()
	s := newSite(t, tofu)
	s.Write(t, "encryption.tf", `terraform {
  encryption {
    key_provider "pbkdf2" "k" {
      passphrase = "sixteen characters or more"
      iterations = 200000
    }
    method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
    state { method = method.aes_gcm.m }
  }
}`)
	s.Must(t, 0, "apply")
	s.original = s.kube.State(t)
	edited(0, firstHalf)(t, s)
	wantPerson(t, s.Run(t, "apply"), result.ReasonStateDamaged)
	s.Must(t, 0, "restore", s.restoring(t)...)
	harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{Destroy: 1})
	s.Must(t, 0, "restore", s.restoring(t)...) // over an intact state
	s.kubectl(t, "delete secret -l captf.io/damaged-state="+s.kube.Suffix)
	s.wantUnchanged(t, s.digests(t, ""))
	harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
}

// If only the runner's own requests fail, the runtime must not open the state unchecked.
func TestUncheckedState(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, small)
	emptyPart(t, s)
	damaged := s.digests(t, listed)
	s.faults.Harms(harness.When(func(r *http.Request) bool { return r.UserAgent() == "captf-runner" }, harness.Fails))
	s.Must(t, result.ExitRetry, "apply")
	s.wantUnchanged(t, damaged)
}

func TestDamageWithSettingsInTheRoot(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, small)
	strayCopy(t, s)
	damaged := s.digests(t, listed)
	s.Backend = nil
	s.Write(t, "backend.tf", fmt.Sprintf("terraform {\nbackend \"kubernetes\" {\nsecret_suffix = %q\nnamespace = %q\nconfig_path = %q\n}\n}\n",
		s.kube.Suffix, s.kube.Object.Namespace, s.kube.Kubeconfig))
	wantPerson(t, s.Run(t, "drift"), result.ReasonStateDamaged, "-backup has the labels")
	s.wantUnchanged(t, damaged)
}
