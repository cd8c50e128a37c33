package rescue

import (
	"cmp"
	"context"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/result"
)

func TestRescueWaitsForAMissingRight(t *testing.T) {
	const forbidden = `secrets "s" is forbidden: User "u" cannot update resource "secrets"`
	for name, row := range map[string]struct {
		refusal   string
		isGranted bool // once the first round has failed
		want      result.Saved
		left      int
	}{
		"it is granted again":   {refusal: forbidden, isGranted: true, want: result.SavedPushed},
		"it is never granted":   {refusal: forbidden, want: result.SavedLost, left: 1},
		"no right is the cause": {refusal: newer, isGranted: true, want: result.SavedLost, left: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRescuing(t, row.refusal)
			r.Destinations[0].Store = func(context.Context, tfstate.File) (string, error) {
				if row.isGranted {
					r.refusePushes("")
				}
				return "", syscall.EACCES
			}
			saved := r.Save(t.Context(), failedSave(backend.ErrUnanswered))
			if saved.Saved != row.want || read(cmp.Or(saved.Where, r.file)) != ours || len(r.leftForNextRun()) != row.left {
				t.Errorf("%s: it is %+v, and the next run finds %q", name, saved, r.leftForNextRun())
			}
		})
	}
}
