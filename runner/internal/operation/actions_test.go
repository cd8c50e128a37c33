package operation

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/runner/internal/recovery/replay"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

const migration = "action.local_command.migrate"

// keptHandover has the last record that a run has put.
type keptHandover struct{ handover.Facts }

func (k *keptHandover) Put(_ context.Context, facts handover.Facts) error {
	k.Facts = facts
	return nil
}

func (k *keptHandover) Remove(ctx context.Context) error { return k.Put(ctx, handover.Facts{}) }

func TestStopDuringAnAction(t *testing.T) {
	recorded := replay.Load(t, "action").Decoded(t)
	completed := append(slices.Clone(recorded), runtime.Event{Type: "action_complete", Hook: &runtime.Hook{Action: migration}})
	skipped := slices.DeleteFunc(slices.Clone(recorded), func(e runtime.Event) bool { return e.Type == "action_start" })
	for name, tt := range map[string]struct {
		events   []runtime.Event
		approved bool
		code     int
		names    string
	}{
		"approved":             {recorded, true, result.ExitRetry, migration},
		"unapproved":           {recorded, false, result.ExitRetry, migration},
		"before it has begun":  {skipped, true, result.ExitRetry, unnamedAction},
		"it has ended in time": {completed, true, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStack(t, "action", "terraform_data.shop")
			if tt.approved {
				s.approve()
			}
			var kept keptHandover
			s.adjust = func(o *Operation) { o.Handover = &kept }
			s.NextApply = func() ([]runtime.Event, runtime.Exit) {
				if kept.Actions == "" {
					t.Error("after a kill, a launch would go on by itself")
				}
				s.Steps.Stop.Request(errors.New("terminated"))
				return tt.events, runtime.Exit{Asked: true}
			}
			s.apply(tt.code, tt.names)
			if kept.Actions != tt.names || kept.Provisioners != tt.names { // the second is for older launchers
				t.Errorf("the handover has %+v, want %q", kept.Hazards, tt.names)
			}
			if tt.approved && tt.code != 0 {
				s.Before = s.After
				s.apply(result.ExitPerson, "invokes actions")
			}
		})
	}
}

func TestActionThatAStopHasSkippedOrCancelledIsNamed(t *testing.T) {
	planned := runtime.Event{Type: "change_summary", Changes: &runtime.Counts{Operation: "plan", Actions: 1}}
	hook := &runtime.Hook{Action: migration}
	for want, events := range map[string][]runtime.Event{
		"":            {planned},
		unnamedAction: append([]runtime.Event{planned}, replay.Update(dependent, "apply_complete")...),
		migration:     {planned, {Type: "action_start", Hook: hook}, {Type: "action_errored", Hook: hook}},
	} {
		s := newStack(t, "action")
		kept := s.keepHandover()
		if s.evict(events...); kept.Actions != want {
			t.Errorf("the handover has %+v, want %q", kept.Hazards, want)
		}
	}
}
