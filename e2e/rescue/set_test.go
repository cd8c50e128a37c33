//go:build integration

package rescue

import (
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// rescueSet returns the Secrets with the label captf.io/rescue, sorted by name.
func rescueSet(t *testing.T, k *harness.Kubernetes) []corev1.Secret {
	t.Helper()
	list, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "captf.io/rescue=true"})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(list.Items, func(a, b corev1.Secret) int { return strings.Compare(a.Name, b.Name) })
	return list.Items
}

// wantSet compares a rescue set of this many parts with the result, and returns its state.
func wantSet(t *testing.T, k *harness.Kubernetes, o harness.Outcome, secrets []corev1.Secret, parts int) []byte {
	t.Helper()
	if len(secrets) != parts {
		t.Fatalf("%d Secrets, want %d\n%s", len(secrets), parts, o)
	}
	s := o.Result.State
	if want := "Secret " + k.Object.Namespace + "/" + secrets[0].Name; s.Where != want {
		t.Errorf("where = %q, want %q", s.Where, want)
	}
	var compressed []byte
	for part, secret := range secrets {
		compressed = append(compressed, secret.Data["tfstate"]...)
		for key, want := range map[string]string{
			"captf.io/state-serial": strconv.FormatUint(*s.Serial, 10), "captf.io/state-lineage": s.Lineage,
			"captf.io/state-parts": strconv.Itoa(parts), "captf.io/state-digest": secrets[0].Annotations["captf.io/state-digest"],
		} {
			if got := secret.Annotations[key]; got != want || got == "" {
				t.Errorf("part %d: annotation %s = %q, want %q", part, key, got, want)
			}
		}
		for key, want := range map[string]string{naming.LabelOwnerName: k.Object.Name, naming.LabelOwnerKind: string(k.Object.Kind)} {
			if got := secret.Labels[key]; got != want {
				t.Errorf("part %d: label %s = %q, want %q", part, key, got, want)
			}
		}
	}
	state := unzipped(t, compressed)
	if sum := sha256.Sum256(state); hex.EncodeToString(sum[:]) != secrets[0].Annotations["captf.io/state-digest"] {
		t.Error("the digest is not that of the state")
	}
	return state
}

// TestRescueSet takes away the permission to write the state during a run: the state must go into
// Secrets, from where it can be restored. A second state with the same serial must get its own set.
func TestRescueSet(t *testing.T) {
	t.Parallel()
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		t.Parallel()
		f.Must(t, 0, "apply")
		o := losesRight(t, k, f, "two")
		first := rescueSet(t, k)
		state := wantSet(t, k, o, first, 1)
		harness.WantRescued(t, o, state)
		if want := naming.RescueSecret(k.Suffix, *o.Result.State.Serial, 0); first[0].Name != want {
			t.Errorf("the Secret is called %s, want %s", first[0].Name, want)
		}

		k.Kubeconfig = k.Server.Kubeconfig(t, k.Object.Namespace, k.Server.RunnerRules())
		// Without a journal, the next run does not know of the set.
		if err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Delete(t.Context(), naming.JournalSecret(k.Suffix), metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		again := losesRight(t, k, f, "three")
		all := rescueSet(t, k)
		second := slices.DeleteFunc(slices.Clone(all), func(s corev1.Secret) bool { return s.Name == first[0].Name })
		if got := unzipped(t, first[0].Data["tfstate"]); !bytes.Equal(got, state) {
			t.Error("the first rescue set was changed")
		}
		wantSet(t, k, again, second, 1)
		if *again.Result.State.Serial != *o.Result.State.Serial {
			t.Errorf("the second state has serial %d, this test wants the same as that of the first", *again.Result.State.Serial)
		}

		f.Chunks(t, second[0].Data["tfstate"])
		o = f.Must(t, result.ExitFailed, "restore", "--restore-chunks", "1", "--workdir", f.Dir+"/forbidden", "--lock-timeout", "0")
		if e := o.Result.Error; e.Reason != result.ReasonRBAC || o.Result.State != nil || len(rescueSet(t, k)) != 2 {
			t.Errorf("error = %+v, state = %+v, want rbac: the state is where it came from\n%s", e, o.Result.State, o)
		}

		k.Kubeconfig = k.Server.Kubeconfig(t, k.Object.Namespace, k.Server.RunnerRules())
		k.CopyNamed(t, first[0].Name)
		f.Restore(t, k, second[0].Name, "--workdir", f.Dir+"/fresh")
		f.WantNothingToDo(t, "--workdir", f.Dir+"/fresh")
	})
}

// TestRescueSetBesideNewer has somebody else save a newer state while the run cannot save its own.
// The API server itself would accept any state, but the newer one must not be overwritten.
func TestRescueSetBesideNewer(t *testing.T) {
	t.Parallel()
	f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
	f.Must(t, 0, "apply")
	f.Variables(t, map[string]string{"content": `"two"`})
	var newer []byte
	h.Harms(func(r *http.Request) harness.Fate {
		if !k.WritesSecret(r) || newer != nil {
			return harness.Passes
		}
		newer = harness.NewerThan(t, f.Backend.State(t))
		secret := k.Secret(t)
		secret.Data["tfstate"] = statetest.Gzip(newer)
		if _, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
			t.Error(err)
		}
		return harness.Fails
	})
	o := f.Must(t, result.ExitPerson, "apply", "--lock-timeout", "0")
	harness.WantSaved(t, o, result.SavedRescued)
	if !bytes.Equal(f.Backend.State(t), newer) {
		t.Error("the newer state was overwritten")
	}
	harness.WantRescued(t, o, wantSet(t, k, o, rescueSet(t, k), 1))
	harness.WantFree(t, f, o)
}

// losesRight runs an apply with this content in its own working directory. By the time it wants to
// save the state, it may no longer update Secrets.
func losesRight(t *testing.T, k *harness.Kubernetes, f *harness.Fixture, content string) harness.Outcome {
	t.Helper()
	f.Slow(t, "4s", true)
	f.Variables(t, map[string]string{"content": strconv.Quote(content)})
	l := f.Start(t, "apply", "--workdir", filepath.Join(f.Dir, "work-"+content), "--lock-timeout", "0")
	l.Says(t, "probe_file.first: Modifying...")
	k.Forbid(t, "secrets", "update")
	o := l.Finish(t)
	if o.Code != result.ExitPerson {
		t.Errorf("exit %d, want %d", o.Code, result.ExitPerson)
	}
	harness.WantSaved(t, o, result.SavedRescued)
	harness.WantFree(t, f, o)
	harness.WantInFlight(t, o)
	if s := o.Result.Steps[len(o.Result.Steps)-1]; s.Name != "state-push" || s.Exit == 0 {
		t.Errorf("last step = %+v, want a push that failed", s)
	}
	return o
}

// TestRescueSetOfParts has a state that is too large for one Secret: OpenTofu cannot save it, but
// the runner must.
func TestRescueSetOfParts(t *testing.T) {
	t.Parallel()
	runtime := tools.Runtimes(t)[0]
	f, k := harness.ClusterFixture(t, runtime)
	f.Variables(t, map[string]string{"content": strconv.Quote(incompressible(1 << 20))}) // it is in the state three times
	o := f.Must(t, result.ExitPerson, "apply", "--lock-timeout", "0")
	harness.WantSaved(t, o, result.SavedRescued)
	secrets := rescueSet(t, k)
	harness.WantRescued(t, o, wantSet(t, k, o, secrets, len(secrets)))
	if !o.Result.State.TooLarge {
		t.Errorf("the result does not say that the state is too large: %+v", o.Result.State)
	}
	if len(secrets) < 2 {
		t.Fatalf("%d Secrets, want several", len(secrets))
	}
	var parts [][]byte
	for _, secret := range secrets {
		parts = append(parts, secret.Data["tfstate"])
	}
	if set := k.CopyNamed(t, secrets[0].Name); set.Parts != len(parts) || set.Digest != secrets[0].Annotations["captf.io/state-digest"] {
		t.Errorf("the library lists %+v", set)
	}
	into := harness.New(t, runtime, harness.Backends["http"]) // OpenTofu could not store it in the cluster
	into.Chunks(t, parts...)
	into.Must(t, 0, "restore", "--restore-chunks", strconv.Itoa(len(parts)), "--restore-resources", "2")
	into.WantState(t, harness.Both...)
}

// incompressible returns a text of this size that gzip can only reduce to about half.
func incompressible(size int) string {
	random := make([]byte, size/2)
	_, _ = rand.Read(random)
	return hex.EncodeToString(random)
}

func unzipped(t *testing.T, compressed []byte) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		t.Fatal(err)
	}
	data, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
