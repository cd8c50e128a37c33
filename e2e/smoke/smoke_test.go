//go:build integration

package smoke

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestMain(m *testing.M) { harness.Main(m) }

// TestMainJob is judged by the provider's ledger: each file is created once and deleted once.
func TestMainJob(t *testing.T) {
	f, cluster := harness.ClusterFixture(t, tools.AnyRuntime(t))
	ledger, first, key := filepath.Join(f.Dir, "ledger"), filepath.Join(f.Files, "first"), "--plan-key-file="+f.PlanKey(t)
	f.Env = append(f.Env, "PROBE_LEDGER="+ledger)
	_, open := f.Hold(t, "before-create-second")

	approved := f.Must(t, 0, "plan", key).Result.Plan.Hash
	apply := f.Start(t, "apply", key, "--expect-plan", approved)
	apply.Await(t, "the second file is being created", func() bool { return harness.RestsAt(cluster.Journal(t), "probe_file.second[0]") })
	apply.KillPod(t)
	open()
	f.Must(t, 3, "apply", "--lock-timeout", "0")
	// The test provider gives no receipts, so only a person can say that the create has left nothing.
	asked := f.Must(t, 4, "apply", "--force-unlock", cluster.Holder(t))
	harness.RecoverAsTold(t, asked.Stderr, "--kubeconfig", cluster.Kubeconfig, "--dismiss", "probe_file.second[0]")
	f.Must(t, 0, "apply")
	f.WantState(t, harness.Both...)

	harness.Overwrite(t, first, "changed by hand")
	if o := f.Must(t, 0, "drift"); o.Result.Drift == nil || !o.Result.Drift.Detected {
		t.Errorf("no drift is found\n%s", o)
	}

	harness.WantFree(t, f, f.Must(t, 0, "destroy"))
	harness.WantFile(t, ledger, strings.ReplaceAll("create DIR/first\ncreate DIR/second\ndelete DIR/second\ndelete DIR/first\n", "DIR", f.Files))
}
