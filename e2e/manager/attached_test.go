//go:build matrix

package manager

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

var attachments = map[string]machineCloud{googleMembership: onGoogle, azurePool: onAzure}

// The second run has not made the parent.
func TestAttachmentIsInterruptedTwice(t *testing.T) {
	t.Parallel()
	for write, on := range attachments {
		t.Run(on.name, func(t *testing.T) {
			r := on.newMachine(t)
			r.killAt(write, beforeArrival)
			if write == googleMembership { // an eviction does not end its wait
				r.killAt(write, duringWait)
			} else {
				r.hold(write, duringWait)
				r.interrupt(syscall.SIGTERM, func(l *harness.Live) { l.AwaitLong(t, "the repeat waits", r.holds) })
				r.release()
			}
			on.finishes(r)
			if left := r.kube.Journal(t); len(left.Runs) > 0 {
				t.Errorf("the journal has %+v", left)
			}
		})
	}
}

func TestAttachmentOnWhichAReleaseIsStuck(t *testing.T) {
	t.Parallel()
	released := filepath.Join(t.TempDir(), "runner")
	if err := os.Symlink(tools.BuildRelease(t, "beb5a56e", "./cmd/captf-runner"), released); err != nil {
		t.Fatal(err)
	}
	stuck := func(t *testing.T, write string) *rendered {
		r := attachments[write].newMachine(t)
		current := r.Binary
		r.Binary = released
		r.killAt(write, beforeAnswer)
		if r.retry(); !strings.Contains(r.outcome.String(), "already exists") {
			t.Fatalf("the release is not stuck\n%s", r.outcome)
		}
		r.Binary = current
		return r
	}
	for write, on := range attachments {
		t.Run(on.name, func(t *testing.T) { on.finishes(stuck(t, write)) })
	}
	t.Run("destroy", func(t *testing.T) {
		if r := stuck(t, azurePool); !r.destroy() {
			t.Errorf("the destroy asks\n%s", r.outcome)
		}
	})
}
