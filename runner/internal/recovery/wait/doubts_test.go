package wait

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
)

type ctrlC struct{ error }

func (ctrlC) Signal() os.Signal { return os.Interrupt }

func TestDeadlineAndCtrlCGiveUpAWaitAndAnEvictionDoesNot(t *testing.T) {
	for why, want := range map[error]approval.Wait{
		errors.New("evicted"): approval.Awaited, failure.ErrDeadline: approval.GivenUp, ctrlC{errors.New("Ctrl-C")}: approval.GivenUp,
	} {
		for _, at := range []string{cluster, deployment} {
			inWorld(t, why.Error(), at, func(t *testing.T, w *world) {
				w.cutOff()
				w.set("status", "UPDATING")
				w.runs(busyWorkload)
				w.later = func(w *world) { w.Steps.Stop.Request(why) }
				if err := w.awaitCutOff(); !errors.Is(err, why) || w.onRecord().Wait != want {
					t.Errorf("%s: the record has %+v after %v", at, w.onRecord(), err)
				}
			})
		}
	}
}

func TestUpdateOutlivesAnApplyThatMayNotHaveSeenIt(t *testing.T) {
	w := newWorld(t, cluster)
	w.cutOff()
	w.Steps.Args.Targets, w.broken = []string{function}, step.StatePull
	w.Converged(t.Context())
	if w.onRecord().Stage != approval.Begun {
		t.Error("an apply with targets and an unreadable state has dropped the update")
	}
}

func TestWhichDoubtALookLeaves(t *testing.T) {
	const database, machine = "aws_db_instance.a", "aws_instance.a"
	for name, tt := range map[string]struct {
		at            string
		object        attributes
		before, after approval.Concern
	}{
		"ready":                   {cluster, attributes{"status": "ACTIVE"}, approval.Unready, ""},
		"no status":               {cluster, nil, approval.Unready, approval.Unready},
		"ready, but unchecked":    {cluster, attributes{"status": "ACTIVE"}, approval.Unchecked, approval.Unchecked},
		"left off":                {machine, attributes{"instance_state": "stopped"}, "", approval.Unready},
		"no status shows a step":  {database, attributes{"status": "available", "blue_green_update.0.enabled": "true"}, "", approval.Unchecked},
		"no status ends its wait": {"other_thing.a", attributes{"wait_for_it": "true"}, "", approval.Unready},
	} {
		inWorld(t, name, tt.at, func(t *testing.T, w *world) {
			w.resumeUpdate()
			w.putOnRecord(approval.Update{Stage: approval.Begun, Concern: tt.before})
			w.change.Before, w.change.After = tt.object, tt.object
			err := w.awaitCutOff()
			isNamed := err != nil || strings.Contains(w.log.String(), cutOffText)
			if w.onRecord().Concern != tt.after || isNamed != (tt.after != "") {
				t.Errorf("the record has %+v after %v:\n%s", w.onRecord(), err, &w.log)
			}
		})
	}
}

func TestUpdateThatARunOnlyWarnsOfStaysInDoubt(t *testing.T) {
	for status, at := range map[string]string{"UPDATING": cluster, "FAILED": cluster, "stopped": "aws_instance.a"} {
		w := newWorld(t, at)
		w.putOnRecord(approval.Update{Stage: approval.Begun, Wait: approval.GivenUp})
		w.set("status", status)
		w.set("instance_state", status)
		w.wantEnding(w.awaitCutOff(), ending{warns: true})
		if w.onRecord().Concern != approval.Unready {
			t.Errorf("%s: the record has %+v", status, w.onRecord())
		}
	}
}
