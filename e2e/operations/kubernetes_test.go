//go:build integration

package operations

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func settingOf(k *harness.Kubernetes, key string) string {
	for _, flag := range k.Flags() {
		if value, ok := strings.CutPrefix(flag, key+"="); ok {
			return value
		}
	}
	return ""
}

// relabel changes the labels of the state's Secret by hand.
func relabel(t *testing.T, k *harness.Kubernetes, change func(map[string]string)) {
	t.Helper()
	secret := k.Secret(t)
	change(secret.Labels)
	if _, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// TestChangedLabels has a state whose Secret exists, but without the labels that the backend looks
// for. No runtime may be started, because it could begin with an empty state.
func TestChangedLabels(t *testing.T) {
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		f.Must(t, 0, "apply")
		relabel(t, k, func(labels map[string]string) { labels["of-somebody-else"] = "x" })
		f.Must(t, 0, "refresh") // an additional label does no harm
		calls := f.Record(t)

		f.Backend = withSetting(k, "labels", strings.Replace(settingOf(k, "labels"), "{", `{"team"="b",`, 1))
		wantLabelRefused(t, f.Must(t, result.ExitFailed, "apply"), "team")
		f.Backend = k
		for key, change := range map[string]func(map[string]string){
			naming.LabelOwnerName: func(labels map[string]string) { labels[naming.LabelOwnerName] = "renamed" },
			naming.LabelMove:      func(labels map[string]string) { delete(labels, naming.LabelMove) }, // its value is empty
			"tfstateWorkspace":    func(labels map[string]string) { labels["tfstateWorkspace"] = "other" },
		} {
			was := k.Secret(t).Labels
			relabel(t, k, change)
			before := k.Secret(t).ResourceVersion
			wantLabelRefused(t, f.Must(t, result.ExitFailed, "destroy"), key)
			if k.Secret(t).ResourceVersion != before {
				t.Error("the state was written")
			}
			relabel(t, k, func(labels map[string]string) { clear(labels); maps.Copy(labels, was) })
		}
		if made := harness.Steps(calls.Calls(t)); made != "" {
			t.Errorf("commands %q, want none", made)
		}
		f.Must(t, 0, "apply")
	})
}

// TestChangedLabelsAskedTwice has the server fail once when the run reads the labels: the run must
// read them again.
func TestChangedLabelsAskedTwice(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]harness.Fate{"fails": harness.Fails, "cut": harness.Cut} {
		t.Run(name, func(t *testing.T) {
			f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
			f.Must(t, 0, "apply")
			relabel(t, k, func(labels map[string]string) { delete(labels, naming.LabelMove) })
			h.Harms(harness.Nth(1, harness.About("secrets"), first))
			wantLabelRefused(t, f.Must(t, result.ExitFailed, "apply"), naming.LabelMove)
		})
	}
}

func wantLabelRefused(t *testing.T, o harness.Outcome, label string) {
	t.Helper()
	e := o.Result.Error
	if e.Kind != result.KindStep || e.Reason != result.ReasonConfig || e.Step != "init" {
		t.Errorf("error = %+v, want a step error of init, reason config", e)
	}
	if !strings.Contains(e.Tail, "label "+label) || !strings.Contains(e.Tail, "tfstate-default-") {
		t.Errorf("tail %q names neither label %s nor the Secret", e.Tail, label)
	}
}

// TestNamespaceOfThePod omits the namespace: the runner must add that of the pod, because the
// backend would use "default".
func TestNamespaceOfThePod(t *testing.T) {
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		calls := f.Record(t)
		f.Backend = withSetting(k, "namespace", "")
		f.Env = append(f.Env, "KUBE_NAMESPACE="+k.Object.Namespace)
		f.Must(t, 0, "apply")
		wantNamespace(t, calls, k)
	})
}

// TestBackendConfigQuoting passes a map with all the white space that HCL allows, and a path with
// spaces and quotes.
func TestBackendConfigQuoting(t *testing.T) {
	harness.OnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		labels := `{ "team" = "a.b_c-d" , example = "x", "example.test/y"="" }`
		calls := f.Record(t)
		f.Backend = withSetting(k, "labels", labels)
		f.Must(t, 0, "apply", "--workdir", filepath.Join(f.Dir, `work "dir" of a, b`))
		if args := harness.Find(t, calls.Calls(t), "init").Args; !slices.Contains(args, "-backend-config=labels="+labels) {
			t.Errorf("arguments of init %q, want the map as one of them", args)
		}
		got := map[string]string{}
		for _, key := range []string{"team", "example", "example.test/y"} {
			if value, ok := k.Secret(t).Labels[key]; ok {
				got[key] = value
			}
		}
		if diff := cmp.Diff(map[string]string{"team": "a.b_c-d", "example": "x", "example.test/y": ""}, got); diff != "" {
			t.Errorf("labels of the Secret (-want +got):\n%s", diff)
		}
		for wrong, says := range map[string]string{
			`{team="a,b=\"c\""}`: "team", `{team="a b"}`: "team", `{"a key"="b"}`: "a key",
			`team=b`: "not a map of strings", `{team=["b"]}`: "not a map of strings", `{team=`: "not a map of strings", `{team=null}`: "team",
		} {
			f.Backend = withSetting(k, "labels", wrong)
			o := f.Must(t, result.ExitUsage, "apply")
			if e := o.Result.Error; e.Reason != result.ReasonUsage || !strings.Contains(e.Tail, says) {
				t.Errorf("labels=%s: error = %+v, want a usage error that says %q", wrong, e, says)
			}
		}
		if made := calls.Calls(t); len(made) > 0 {
			t.Errorf("with wrong labels there were the commands %q, want none", harness.Steps(made))
		}
	})
}

// TestLargePlan makes a plan that would not fit into a Secret: it must never be stored in one.
func TestLargePlan(t *testing.T) {
	content := make([]byte, 3<<19)
	_, _ = rand.Read(content)
	size := filepath.Join(t.TempDir(), "size")
	measure := `for plan; do :; done
[ "$1" = show ] && wc -c <"$plan" >'` + size + `'
exec "$REAL" "$@"
`
	harness.OnEachBackend(t, func(t *testing.T, f *harness.Fixture) {
		if f.OnServer() && testing.Short() {
			t.Skip("it takes many seconds, and the local backend has the same steps")
		}
		f.Variables(t, map[string]string{"content": strconv.Quote(hex.EncodeToString(content)), "second": "false"})
		f.Stub(t, measure)
		o := f.Must(t, 0, "plan", "--plan-key-file", f.PlanKey(t))
		if p := o.Result.Plan; p.Create != 1 || !strings.HasPrefix(p.Hash, "p3:") {
			t.Errorf("plan = %+v, want one create and a hash", p)
		}
		text, err := os.ReadFile(size)
		if err != nil {
			t.Fatal(err)
		}
		if n, err := strconv.Atoi(strings.TrimSpace(string(text))); err != nil || n < 3<<19 {
			t.Errorf("the plan has %d bytes, %v: that is no large one", n, err)
		}
		if _, ok := f.Backend.(*harness.Kubernetes); ok {
			return // the state of such a file is too large for a Secret
		}
		o = f.Must(t, 0, "apply", "--guard-deletes", "--plan-key-file", f.PlanKey(t), "--expect-plan", o.Result.Plan.Hash)
		harness.WantChanges(t, o, result.Changes{Add: 1})
		if _, err := os.Stat(filepath.Join(f.Dir, "work", "captf.tfplan")); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("looking for the plan afterwards gives %v, want that it is gone", err)
		}
	})
}
