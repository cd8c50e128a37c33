package operation

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// placedStack has three ConfigMaps in the cluster "home". Its root has a provider that may open a tunnel, so each verdict
// takes a plan of its own.
type placedStack struct {
	*stack
	server   string // where the provider works; empty if the log does not say
	isLost   bool   // a refresh finds no object
	isOpaque bool   // only the runtime can read a saved plan
	// haltedAfter, if not nil, is what an apply does between the end of its plan and a halt that it obeys.
	haltedAfter func()
	ignoresHalt bool
}

const configMap = "kubernetes_config_map.a"

func stateOfConfigMaps(serial, n int) []byte {
	var instances []string
	for i := range n {
		instances = append(instances, fmt.Sprintf(`{"index_key": %d, "attributes": {"metadata": [{"uid": "u%[1]d"}]}}`, i))
	}
	return fmt.Appendf(nil, `{"version": 4, "serial": %d, "lineage": "l", "resources": [
		{"mode": "managed", "type": "kubernetes_config_map", "name": "a", "instances": [%s]}]}`, serial, strings.Join(instances, ","))
}

func newPlacedStack(t *testing.T, server string) *placedStack {
	s := &placedStack{stack: newStack(t, "helm"), server: server}
	s.State, s.Amend = stateOfConfigMaps(1, 3), s.work
	s.PlanFile += ".shown" // the saved plan itself has the states
	var lock string
	for _, name := range []string{"kubernetes", "external"} {
		lock += fmt.Sprintf("provider \"registry.opentofu.org/hashicorp/%s\" {\n  version = \"1.0.0\"\n}\n", name)
	}
	must(t, os.WriteFile(s.dir.LockFile(), []byte(lock), 0o600))
	s.programPrints(string(s.State))
	s.apply(0)
	return s
}

// work does to a command what the provider would.
func (s *placedStack) work(out *step.Outcome) {
	if s.server != "" {
		fmt.Fprintf(&s.last.Recorder.Places, "2027-01-01T00:00:00Z [DEBUG] provider.terraform-provider-kubernetes: "+
			"Sending HTTP Request: Host=%s tf_http_req_uri=/api/v1 timestamp=now\n", s.server)
	}
	announce := func(e runtime.Event) {
		for _, watch := range out.Watch {
			watch(e, out.Output)
		}
	}
	announce(runtime.Event{Type: "refresh_start", Hook: &runtime.Hook{Resource: runtime.Resource{Addr: configMap + "[0]"}}})
	refreshed := s.State
	if s.isLost {
		refreshed, out.Output.Drifted = stateOfConfigMaps(1, 0), map[string]string{configMap + "[0]": plan.Delete}
	}
	if file, saves := savesTo(s.Steps.Argv(out.Command)); saves && out.Name == step.Plan {
		var zipped bytes.Buffer
		archive := zip.NewWriter(&zipped)
		must(s.t, archive.AddFS(fstest.MapFS{"tfstate-prev": {Data: s.State}, "tfstate": {Data: refreshed}}))
		must(s.t, archive.Close())
		if s.isOpaque {
			zipped = *bytes.NewBufferString("{}")
		}
		must(s.t, os.WriteFile(file, zipped.Bytes(), 0o600))
	}
	select {
	case <-out.Halt:
		if s.haltedAfter != nil {
			announce(runtime.Event{Type: "change_summary", Changes: &runtime.Counts{Operation: "plan"}})
			s.haltedAfter()
		}
		if !s.ignoresHalt {
			out.Exit.Code, out.Output.CalledOff, out.Output.Counts = 1, true, nil
		}
	default:
	}
}

// savesTo returns the file in which a command saves its plan.
func savesTo(args []string) (file string, saves bool) {
	for _, arg := range args {
		if file, saves = strings.CutPrefix(arg, "-out="); saves {
			break
		}
	}
	return file, saves
}

// wantSteps checks the commands of the latest run that plan or write.
func (s *placedStack) wantSteps(want string) {
	s.t.Helper()
	if got := strings.Join(slices.DeleteFunc(slices.Clone(s.Begun), func(name string) bool { return name == step.StatePull }), " "); got != want {
		s.t.Errorf("the run has the steps %q, want %q", got, want)
	}
}

func (s *placedStack) wantWrongPlace(op naming.Op, texts ...string) {
	s.t.Helper()
	if out := s.run(op, result.ExitPerson, texts...); out.Error.Reason != result.ReasonWrongPlace {
		s.t.Errorf("the %s ends with %+v", op, out.Error)
	}
}

func (s *placedStack) whereabouts() approval.Whereabouts {
	record, _ := s.record()
	return record.Whereabouts
}

func TestApplyInANewPlaceIsHaltedForAVerdict(t *testing.T) {
	s := newPlacedStack(t, "home")
	s.isLost = true // by hand
	s.apply(0)
	s.wantSteps("apply")

	s.server = "other"
	for _, s.haltedAfter = range []func(){nil, func() {}} {
		s.wantWrongPlace(naming.Apply, "nothing was changed", "is other, but was home", "correct the login", "approve a plan")
		s.wantSteps("apply plan")
	}
	s.server = "home"
	s.applyCalmly()
	s.wantSteps("apply")
}

func TestTunnelWhosePortChangesCostsThreePlansOnlyOnce(t *testing.T) {
	s := newPlacedStack(t, "localhost:1")
	for _, run := range [][2]string{{"2", "apply plan apply"}, {"3", "plan apply"}, {"4", "plan apply"}, {"4", "plan apply"}, {"4", "apply"}} {
		s.server = "localhost:" + run[0]
		s.applyCalmly()
		s.wantSteps(run[1])
	}
}

func TestApplyThatIsHaltedTooLateFailsUntilAPersonActs(t *testing.T) {
	for name, late := range map[string]func(*placedStack){
		"it ignores the signal": func(s *placedStack) { s.ignoresHalt = true },
		"it saves its refresh":  func(s *placedStack) { s.haltedAfter = func() { s.State = stateOfConfigMaps(2, 0) } },
	} {
		t.Run(name, func(t *testing.T) {
			s := newPlacedStack(t, "home")
			late(s)
			s.server, s.isLost = "other", true
			s.wantWrongPlace(naming.Apply, "is other, but was home", "could not be stopped in time", "restore the state")

			s.isLost = false // the state is that of the other cluster now
			for _, s.server = range []string{"other", "home"} {
				s.wantWrongPlace(naming.Apply, "nothing was changed", "an earlier apply may have saved the state of the wrong place")
				s.wantSteps("plan")
			}
			s.adjust = func(o *Operation) { o.PrintDiff = true }
			planned := s.run(naming.Plan, 0, "Check the login before you approve").Plan
			if s.hash = planned.Hash; planned.Empty() {
				t.Errorf("a controller would approve the plan %+v by itself", planned)
			}
			s.apply(0)
			s.hash = ""
			s.applyCalmly()
		})
	}
}

func TestScriptThatMayKeepTheSignalGetsItsVerdictFirst(t *testing.T) {
	s := newPlacedStack(t, "home")
	s.program = []string{filepath.Join(t.TempDir(), "tofu")}
	must(t, os.WriteFile(s.program[0], []byte("#!/bin/sh\nfalse\n"), 0o700))
	s.apply(0)
	s.wantSteps("plan apply")
}

func TestLateHaltAtANewAddressIsNoFailure(t *testing.T) {
	s := newPlacedStack(t, "home")
	s.server, s.ignoresHalt = "new-name", true
	s.applyCalmly()
	if got := s.whereabouts().Places[placement.Server]; !slices.Equal(got, []string{"new-name"}) {
		t.Errorf("recorded %q", got)
	}
}

func TestRestoreEndsTheSuspicionAboutALateApply(t *testing.T) {
	s := newPlacedStack(t, "home")
	s.editRecord(func(r *approval.Ledger) { r.Whereabouts.Strayed = "somewhere" })
	s.run(naming.Restore, 0)
	s.applyCalmly()
}

func TestLossOfAllObjectsInAnUnknownPlace(t *testing.T) {
	s := newPlacedStack(t, "")
	s.isLost = true
	s.wantWrongPlace(naming.Destroy, "misses 3 of its 3 objects")
	s.wantWrongPlace(naming.Refresh, "misses 3 of its 3 objects")
	s.wantSteps("plan")
	s.apply(0)
	s.wantSteps("apply")

	s.adjust = func(o *Operation) { o.UnderCAPTF = true } // a vanished machine under CAPTF
	s.run(naming.Destroy, 0)
	s.wantSteps("destroy")

	s.adjust, s.State = nil, stateOfConfigMaps(1, 2)
	s.run(naming.Destroy, 0)
	s.wantSteps("destroy")
}

// newMovedInStack has a state on which no apply has run, and whose place no log shows.
func newMovedInStack(t *testing.T) *placedStack {
	s := newPlacedStack(t, "")
	must(t, os.WriteFile(s.dir.LockFile(), []byte("provider \"registry.opentofu.org/hashicorp/kubernetes\" {\n  version = \"1.0.0\"\n}\n"), 0o600))
	s.adjust = func(o *Operation) { o.Found.LacksApply = func() bool { return true } }
	return s
}

func TestFirstApplyOfAStateCountsItsLosses(t *testing.T) {
	s := newMovedInStack(t)
	s.isLost = true
	s.wantWrongPlace(naming.Apply, "misses 3 of its 3 objects")
	s.wantWrongPlace(naming.Apply)
	s.approve()
	s.apply(0)

	s.adjust, s.hash = func(o *Operation) { o.Found.LacksApply = func() bool { return false } }, ""
	s.applyCalmly()
	s.wantSteps("apply")
}

func TestRetryOfAFirstApplyMissesWhatItHasDeleted(t *testing.T) {
	s := newMovedInStack(t)
	s.kill()
	s.wantSteps("plan apply")
	s.isLost = true
	s.apply(0)
	s.wantOnRecord()
}

func TestRetryOfADestroyMissesWhatItHasDeleted(t *testing.T) {
	s := newPlacedStack(t, "")
	s.NextApply = func() ([]runtime.Event, runtime.Exit) { return nil, runtime.Exit{Code: 1} }
	s.run(naming.Destroy, result.ExitFailed)
	s.isLost = true
	s.wantWrongPlace(naming.Refresh)
	s.run(naming.Destroy, 0)
	s.wantOnRecord()
}

func TestUnderCAPTFTheWayOnIsToDeleteTheRecord(t *testing.T) {
	s := newPlacedStack(t, "home")
	s.adjust = func(o *Operation) { o.UnderCAPTF = true }
	s.server, s.isLost = "rebuilt", true
	file := fmt.Sprint(s.stores.Record)
	s.wantWrongPlace(naming.Destroy, "delete the record of the old place, which is "+file)
	must(t, os.Remove(file))
	s.run(naming.Destroy, 0)
}

func TestRetryOfAnUpdateLooksOnlyInTheRightPlace(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := newPlacedStack(t, "home")
		s.editRecord(func(r *approval.Ledger) {
			r.CutOff = map[string]approval.Update{database: {Stage: approval.Begun}}
		})
		s.server, s.isLost = "other", true
		s.wantWrongPlace(naming.Apply, "is other, but was home")
		s.wantSteps("import-plan plan")
	})
}

// Only the runtime can read these plans, and it shows none of the ConfigMaps.
func TestApprovalCoversAMoveOnlyIfItsPlanHadTheSuspicion(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := newPlacedStack(t, "home")
		s.Pending, s.isOpaque = []string{dependent}, true
		s.approve()
		s.server = "other"
		s.wantWrongPlace(naming.Apply)

		s.server = "home"
		s.kill()
		s.server = "other"
		s.wantWrongPlace(naming.Apply) // although the plan is the rest of the approved one

		s.approve()
		s.kill()
		s.apply(0, "An earlier run has begun the approved plan")
		s.wantApplied(dependent)
	})
}

// A recovery that cannot trust its journal leaves the old release in the state.
func TestInterruptedInstallIsOnRecordUntilAnApplySucceeds(t *testing.T) {
	s := newPlacedStack(t, "")
	s.first = func(o *Operation, ctx context.Context) error {
		err := o.Resumption.Open(ctx, true, false)
		o.place.SeeJournal(ctx, journal.Journal{Runs: []journal.Run{{Entries: []journal.Entry{
			{Address: release, Status: journal.Started}, {Address: "helm_release.later", Status: journal.Planned}, {Address: configMap, Status: journal.Started},
		}}}})
		return err
	}
	s.run(naming.Recover, 0)
	s.first, s.Pending = nil, []string{dependent}
	s.fail(dependent)
	if got := s.whereabouts().Installing; !slices.Equal(got, []string{release}) {
		t.Errorf("on record: %q", got)
	}
	s.apply(0)
	s.wantOnRecord()
}
