//go:build integration

package lock

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// byText has the backend's settings in a file of the root that is too large for the runner. It then has
// no access of its own to the cluster, and relies on what the runtime prints.
type byText struct{ *harness.Kubernetes }

func (byText) Flags() []string { return nil }

func settingsInRoot(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
	t.Helper()
	f.Write(t, "backend.tf", `terraform {
  backend "kubernetes" {
    secret_suffix = "`+k.Suffix+`"
    namespace     = "`+k.Object.Namespace+`"
    config_path   = "`+k.Kubeconfig+`"
  }
}
# `+strings.Repeat("x", 1<<20))
	f.Backend = byText{k}
}

// TestForceUnlockByText tests force-unlock where the runner cannot look at the lock.
func TestForceUnlockByText(t *testing.T) {
	harness.OnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		settingsInRoot(t, f, k)
		f.Must(t, 0, "apply")
		flags := []string{"--force-unlock", harness.StaleID, "--lock-timeout", "0"}

		harness.WantUnlock(t, f.Must(t, 0, "apply", flags...), result.OutcomeAlreadyUnlocked)

		k.Hold(t, harness.StaleID, "runner@gone")
		o := f.Must(t, 0, "apply", flags...)
		harness.WantUnlock(t, o, result.OutcomeReleased)
		harness.WantFree(t, f, o)

		k.Hold(t, harness.OtherID, harness.Other)
		o = f.Must(t, result.ExitRetry, "apply", flags...)
		harness.WantUnlock(t, o, result.OutcomeHeldByOther)
		harness.WantLocked(t, o, f, harness.OtherID)
		k.Release(t, harness.OtherID)

		// The Lease was deleted by hand.
		err := k.Server.Clientset().CoordinationV1().Leases(k.Object.Namespace).Delete(t.Context(), naming.LockLease(k.Suffix), metav1.DeleteOptions{})
		if err != nil {
			t.Fatal(err)
		}
		harness.WantUnlock(t, f.Must(t, 0, "apply", flags...), result.OutcomeAlreadyUnlocked)
	})
}

// TestForceUnlockOnLocalBackend has a backend whose lock cannot be released by an ID.
func TestForceUnlockOnLocalBackend(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, nil)
		f.Write(t, "backend.tf", `terraform {
  backend "local" { path = "`+f.Dir+`/kept.tfstate" }
}`)
		harness.WantUnlock(t, f.Must(t, 0, "apply", "--force-unlock", harness.StaleID), result.OutcomeUnsupported)
		harness.WantFile(t, f.Files+"/second", "one")
	})
}

// TestForceUnlockTexts fakes messages of force-unlock that none of the backends here prints. All
// other commands are the real runtime's.
func TestForceUnlockTexts(t *testing.T) {
	rows := []struct {
		name, text string
		code       int
		want       result.Outcome
	}{
		{"cannot be unlocked", "Local state cannot be unlocked by another process", 0, result.OutcomeUnsupported},
		{"coloured", "\x1b[31mError: \x1b[0m\x1b[1mFailed to unlock state: state is already unlocked\x1b[0m", 0, result.OutcomeAlreadyUnlocked},
		{"anything else", "Failed to unlock state: the bucket is on fire", result.ExitFailed, ""},
	}
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.Backends["kubernetes"])
		settingsInRoot(t, f, f.Backend.(*harness.Kubernetes))
		for _, row := range rows {
			t.Run(row.name, func(t *testing.T) {
				f.Runtime = runtime
				f.Stub(t, `[ "$1" = force-unlock ] || exec "$REAL" "$@"
cat >&2 <<'END'
`+row.text+`
END
exit 1
`)
				o := f.Must(t, row.code, "refresh", "--force-unlock", harness.StaleID)
				if row.want != "" {
					harness.WantUnlock(t, o, row.want)
					harness.WantFree(t, f, o) // the run took the lock like any other
					return
				}
				if e := o.Result.Error; e.Step != "force-unlock" || !strings.Contains(e.Tail, "on fire") || o.Result.Lock.ForceUnlock != nil {
					t.Errorf("error = %+v, lock = %+v; want the failed force-unlock", e, o.Result.Lock)
				}
			})
		}
	})
}
