package operation

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/runner/internal/recovery/replay"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// unwritableHandover fails each write. removal is the error of a removal.
type unwritableHandover struct{ removal error }

func (unwritableHandover) Put(context.Context, handover.Facts) error { return errors.New("no room") }
func (u unwritableHandover) Remove(context.Context) error            { return u.removal }

func TestNothingIsAppliedUnderAnOutdatedHandover(t *testing.T) {
	s := newStack(t, "action", "terraform_data.shop")
	s.adjust = func(o *Operation) { o.Handover = unwritableHandover{errors.New("unavailable")} }
	s.apply(result.ExitRetry, "could not record how to go on")
	s.wantApplied()
	s.adjust = func(o *Operation) { o.Handover = unwritableHandover{} }
	s.apply(0, "may not go on by itself")
}

func TestHandoverNamesWhatASecondRunCannotTakeUp(t *testing.T) {
	const provisioned = `resource "terraform_data" "dependent" {
		provisioner "local-exec" { command = "migrate" }
	}`
	for name, tt := range map[string]struct {
		root                 string
		events               []string
		afterKill, afterStop handover.Hazards
	}{
		"a provisioner": {
			provisioned, []string{"apply_start", "provision_start", "apply_complete"},
			handover.Hazards{Provisioners: unnamed}, handover.Hazards{Provisioners: dependent},
		},
		"a generated secret": {
			`ephemeral "random_password" "a" {}`, []string{"apply_start"},
			handover.Hazards{WriteOnly: unnamed}, handover.Hazards{WriteOnly: unnamed},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSmallStack(t)
			must(t, os.WriteFile(filepath.Join(s.dir.Root, "main.tf"), []byte("variable \"day\" {}\n"+tt.root), 0o600))
			var kept keptHandover
			s.adjust = func(o *Operation) { o.Handover = &kept }
			s.kill()
			if kept.Hazards != tt.afterKill {
				t.Errorf("after a kill: %+v", kept.Hazards)
			}
			s.NextApply = func() ([]runtime.Event, runtime.Exit) {
				s.Steps.Stop.Request(errors.New("terminated"))
				return replay.Update(dependent, tt.events...), runtime.Exit{Code: 1, Asked: true}
			}
			s.apply(result.ExitRetry)
			if kept.Hazards != tt.afterStop {
				t.Errorf("after a stop: %+v", kept.Hazards)
			}
		})
	}
}
