package wait

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

func TestWhichRunABusyObjectHoldsUp(t *testing.T) {
	for name, tt := range map[string]struct {
		prepare func(*world)
		want    ending
	}{
		"its update may have begun unseen": {func(w *world) { w.resume(approval.Steps{}, tfjson.ActionUpdate); w.plans(tfjson.ActionUpdate) }, ending{minutes: 1}},
		"recorded ahead, and still planned": {func(w *world) {
			w.putOnRecord(approval.Update{Ahead: true})
			w.plans(tfjson.ActionUpdate)
			w.set("status", "ACTIVE")
		}, ending{}},
		"the plan deletes it": {func(w *world) { w.cutOff(); w.plans(tfjson.ActionDelete) }, ending{warns: true}},
		"the approval has ended": {func(w *world) {
			w.ExpectPlan = "p3:1"
			w.edit(func(r *approval.Ledger) { r.Use(w.ExpectPlan); r.NoteConcern(w.at, approval.Unready) })
		}, ending{warns: true}},
	} {
		inWorld(t, name, cluster, func(_ *testing.T, w *world) {
			w.set("status", "UPDATING")
			w.later = func(w *world) { w.set("status", "ACTIVE") }
			tt.prepare(w)
			w.wantEnding(w.awaitCutOff(), tt.want)
		})
	}
}

func TestStopForAnUpdateAsksForANewApproval(t *testing.T) {
	w := newWorld(t, cluster)
	w.resumeUpdate()
	w.set("status", "FAILED")
	if f, stops := errors.AsType[*failure.Error](w.awaitCutOff()); !stops || !f.Cause.NeedsPlan || len(f.Cause.Objects) != 1 {
		t.Errorf("the advice would be the same command: %#v", f)
	}
}

func TestUpdateThatWasRecordedAheadHasBegunOnlyIfItsObjectHasChanged(t *testing.T) {
	for stored, want := range map[string]ending{"old": {warns: true}, "new": {}} {
		inWorld(t, stored, cluster, func(t *testing.T, w *world) {
			w.change.Before, w.change.After = attributes{"version": "new"}, attributes{"version": "new"}
			w.Pull = func(context.Context) (tfstate.File, error) {
				kind, name, _ := strings.Cut(w.at, ".")
				state, _ := tfstate.Parse(fmt.Appendf(nil, `{"version": 4, "lineage": "l", "resources": [
					{"mode": "managed", "type": %q, "name": %q, "instances": [{"attributes": {"version": %q}}]}]}`, kind, name, stored))
				return state, nil
			}
			w.putOnRecord(approval.Update{Ahead: true})
			w.wantEnding(w.awaitCutOff(), want)
		})
	}
}

// Its start is not known, so a status of ready may still be that from before the update.
func TestUpdateThatWasRecordedAheadIsAwaited(t *testing.T) {
	inWorld(t, "ready", cluster, func(t *testing.T, w *world) {
		w.set("status", "ACTIVE")
		w.putOnRecord(approval.Update{Ahead: true})
		if err := w.awaitCutOff(); err != nil || time.Since(w.began) < time.Minute {
			t.Errorf("after %s: %v", time.Since(w.began), err)
		}
	})
}
