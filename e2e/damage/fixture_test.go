//go:build matrix

package damage

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestMain(m *testing.M) { harness.Main(m) }

// The names without a version stand for the newest pinned runtimes, or for those of `make matrix RUNTIMES=...`. The
// other two store a state in ways of their own.
const (
	terraform    = "terraform"
	terraform110 = "terraform-1.10.3"
	terraform15  = "terraform-1.5.7"
	tofu         = "tofu"
)

func release(t *testing.T, name string) tools.Runtime {
	t.Helper()
	if name == terraform || name == tofu {
		return tools.Runtime{Name: name, Path: tools.Quick(t, tools.Bin(t, name))}
	}
	command, _, _ := strings.Cut(name, "-")
	return tools.Runtime{Name: command, Path: tools.Quick(t, filepath.Join(tools.Root(t), ".tools/runtimes", name, command))}
}

// How many random bytes make a state of one Secret, and of three.
const (
	small = 10
	large = 2_200_000
)

// site is a state in a namespace of its own. The runner reaches it under the Role of a Job, through
// a proxy that can hold back a request.
type site struct {
	*harness.Fixture
	kube   *harness.Kubernetes
	faults *harness.Faults
	store  *statetest.Cluster
	// original is the state before any damage.
	original []byte
}

func newSite(t *testing.T, runtime string) *site {
	t.Helper()
	f, k, faults := harness.FaultyCluster(t, release(t, runtime))
	f.Write(t, "terraform.tfvars.json", "{}")
	f.Write(t, "main.tf", `resource "terraform_data" "a" { triggers_replace = file("ballast") }`)
	f.Write(t, "ballast", ballast(small))
	secrets := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace)
	return &site{Fixture: f, kube: k, faults: faults, store: &statetest.Cluster{Object: k.Object, Suffix: k.Suffix, Secrets: secrets}}
}

// ballast returns a text that has about this size when compressed.
func ballast(size int) string {
	random := make([]byte, size)
	_, _ = rand.Read(random)
	return base64.StdEncoding.EncodeToString(random)
}

var template struct {
	sync.Once
	state []byte
}

// stateWith returns what Terraform stores for the module with this ballast. It runs only once.
func stateWith(t *testing.T, ballast string) []byte {
	template.Do(func() {
		template.state = statetest.State(t, release(t, terraform15), `resource "terraform_data" "a" { triggers_replace = "BALLAST" }`)
	})
	return bytes.Replace(template.state, []byte("BALLAST"), []byte(ballast), 1)
}

// applied returns a site with a state of about this compressed size.
func applied(t *testing.T, runtime string, size int) *site {
	t.Helper()
	s, text := newSite(t, runtime), ballast(size)
	s.Write(t, "ballast", text)
	s.original = stateWith(t, text)
	s.store.Put(t, statetest.Gzip(s.original))
	return s
}

func (s *site) name(part int) string { return naming.StateSecret(s.kube.Suffix, part) }

func (s *site) remove(t *testing.T, part int) {
	t.Helper()
	if err := s.store.Secrets.Delete(t.Context(), s.name(part), metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
}

// listed selects the Secrets that a backend may list.
const listed = naming.LabelState

// digests returns a hash of the data of each selected Secret, by name.
func (s *site) digests(t *testing.T, selector string) map[string]string {
	t.Helper()
	list, err := s.store.Secrets.List(t.Context(), metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, secret := range list.Items {
		all[secret.Name] = fmt.Sprintf("%x", sha256.Sum256(secret.Data["tfstate"]))
	}
	return all
}

func (s *site) wantUnchanged(t *testing.T, before map[string]string) {
	t.Helper()
	if diff := cmp.Diff(before, s.digests(t, listed)); diff != "" {
		t.Fatalf("the Secrets changed (-before +after):\n%s", diff)
	}
}

// wantKept checks that the damaged bytes still exist, where no backend lists them.
func (s *site) wantKept(t *testing.T, damaged map[string]string) {
	t.Helper()
	kept := slices.Collect(maps.Values(s.digests(t, "!tfstate,!tfstateSecretSuffix,!tfstateWorkspace,!"+naming.LabelBackup)))
	for name, digest := range damaged {
		if !slices.Contains(kept, digest) {
			t.Errorf("the bytes of %s are gone", name)
		}
	}
}

func wantPerson(t *testing.T, o harness.Outcome, reason result.Reason, says ...string) {
	t.Helper()
	if o.Code != result.ExitPerson || o.Result.Error.Reason != reason {
		t.Fatalf("exit %d, want 4 and %s\n%s", o.Code, reason, o)
	}
	for _, text := range says {
		if !strings.Contains(o.Result.Error.Tail, text) {
			t.Errorf("tail %q lacks %q", o.Result.Error.Tail, text)
		}
	}
}

// restoring returns the flags of a restore of the original state, with the lock handed down if it
// is held.
func (s *site) restoring(t *testing.T) []string {
	t.Helper()
	chunks := slices.Collect(slices.Chunk(statetest.Gzip(s.original), statetest.ChunkSize))
	s.Chunks(t, chunks...)
	flags := []string{"--restore-chunks", strconv.Itoa(len(chunks)), "--restore-resources", "1", "--workdir", filepath.Join(s.Dir, rand.Text())}
	if id := s.kube.Holder(t); id != "" {
		flags = append(flags, "--force-unlock", id)
	}
	return flags
}

// pull returns the state as the bare runtime reads it, which erases some damaged ones.
func (s *site) pull(t *testing.T) (out []byte) {
	t.Helper()
	dir := t.TempDir()
	harness.Overwrite(t, filepath.Join(dir, "main.tf"), "terraform {\n  backend \"kubernetes\" {}\n}\n")
	for _, args := range [][]string{append([]string{"init"}, s.kube.Flags()...), {"state", "pull"}} {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(t.Context(), s.Runtime.Path, args...)
		cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"HOME=" + dir, "CHECKPOINT_DISABLE=1"}, &stderr
		var err error
		if out, err = cmd.Output(); err != nil {
			t.Fatalf("bare %s: %v\n%s", args[0], err, &stderr)
		}
	}
	return out
}

// content is what two states have in common if they manage the same objects.
type content struct {
	Lineage   string
	Resources []struct {
		Instances []struct {
			Attributes struct {
				ID       string
				Triggers struct{ Value string } `json:"triggers_replace"`
			}
		}
	}
}

// wantOriginal checks that the bare runtime reads the original state, and that the lock is free.
func (s *site) wantOriginal(t *testing.T) {
	t.Helper()
	var got, want content
	for into, state := range map[*content][]byte{&got: s.pull(t), &want: s.original} {
		if err := json.Unmarshal(state, into); err != nil {
			t.Fatal(err)
		}
	}
	if !cmp.Equal(got, want) {
		t.Errorf("the bare runtime reads %.60v, want %.60v", got, want)
	}
	if id := s.kube.Holder(t); id != "" {
		t.Errorf("lock %s is still held", id)
	}
}
