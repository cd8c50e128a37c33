package resume

import (
	"context"
	"reflect"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// Whereabouts returns [approval.Ledger.Whereabouts].
func (t *Tracker) Whereabouts() approval.Whereabouts { return t.record.Whereabouts }

// NoteWhereabouts replaces [approval.Ledger.Whereabouts]. It makes no request if nothing changes. A failure only warns.
func (t *Tracker) NoteWhereabouts(ctx context.Context, w approval.Whereabouts) {
	if t.Record == nil || reflect.DeepEqual(w, t.record.Whereabouts) {
		return
	}
	err := t.update(ctx, func(r *approval.Ledger) error {
		r.Whereabouts = w
		return nil
	})
	if err != nil {
		t.Steps.Console.Warn("the run could not record where its providers work, so the next may not notice a login for the wrong place", "error", err)
	}
}
