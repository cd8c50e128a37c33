//go:build integration

package lock

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestForceUnlockOnBucket hands down the lock of a bucket when it is gone, when it is still held,
// and when somebody else has taken it since.
func TestForceUnlockOnBucket(t *testing.T) {
	rows := map[string]struct {
		newBackend   func(*testing.T, *harness.Fixture) harness.Backend
		stale, other string
		lockFile     bool // an older Terraform has no such lock
	}{
		"Cloud Storage":    {newGCS, "1700000000000001", "1700000000000002", false},
		"S3, a lock file":  {newS3LockFile, harness.StaleID, harness.OtherID, true},
		"S3, a lock table": {newS3LockTable, harness.StaleID, harness.OtherID, false},
	}
	for name, row := range rows {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				if row.lockFile && runtime.Name != "tofu" && !tools.Default(t, runtime.Name).Since("terraform", "1.10") {
					return
				}
				f := harness.New(t, runtime, row.newBackend)
				f.Must(t, 0, "apply")
				flags := []string{"--force-unlock", row.stale, "--lock-timeout", "0"}

				o := f.Must(t, 0, "refresh", flags...)
				harness.WantUnlockOf(t, o, row.stale, result.OutcomeAlreadyUnlocked)
				harness.WantFree(t, f, o)

				f.Backend.Hold(t, row.stale, "runner@gone")
				o = f.Must(t, 0, "refresh", flags...)
				harness.WantUnlockOf(t, o, row.stale, result.OutcomeReleased)
				harness.WantFree(t, f, o)

				f.Backend.Hold(t, row.other, harness.Other)
				o = f.Must(t, result.ExitRetry, "refresh", flags...)
				harness.WantUnlockOf(t, o, row.stale, result.OutcomeHeldByOther)
				harness.WantLocked(t, o, f, row.other)
			})
		})
	}
}

// TestForceUnlockByNumber hands down an ID that is not a number to a bucket whose lock IDs are
// numbers. This must not fail the run.
func TestForceUnlockByNumber(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, newGCS)
		o := f.Must(t, 0, "apply", "--force-unlock", harness.StaleID, "--lock-timeout", "0")
		harness.WantUnlock(t, o, result.OutcomeUnsupported)
		harness.WantFree(t, f, o) // the run took the lock like any other
		f.WantState(t, harness.Both...)
	})
}
