package wait

import (
	"context"
	"maps"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/result"
)

const group = "aws_autoscaling_group.a"

// cutOffGroup records an update of a group whose template had version 1.
func (w *world) cutOffGroup() {
	state, _ := tfstate.Parse([]byte(`{"version": 4, "resources": [{"mode": "managed", "type": "aws_autoscaling_group",
		"name": "a", "instances": [{"attributes": {"max_size": 1, "launch_template": [{"version": "1"}],
		"instance_refresh": [{"triggers": ["tag"]}]}}]}]}`))
	w.Pull = func(context.Context) (tfstate.File, error) { return state, nil }
	must(w.t, w.NoteGroups(w.t.Context()))
	w.putOnRecord(approval.Update{Stage: approval.Begun, Group: w.Resumption.Groups[group]})
	w.set("instance_refresh.0.triggers.0", "tag")
	w.set("launch_template.0.version", "1")
	w.set("wait_for_capacity_timeout", "0")
}

func TestInstanceRefreshBelongsToItsCauses(t *testing.T) {
	const version = "launch_template.0.version"
	for name, tt := range map[string]struct {
		arrived     string // the path that the cut-off update has changed
		planned     attributes
		isOld, asks bool
	}{
		"scaled":                    {arrived: "max_size"},
		"scaled, and reverted":      {arrived: "max_size", planned: attributes{"max_size": "1"}},
		"scaled by an older runner": {arrived: "max_size", isOld: true, asks: true},
		"a template":                {arrived: version, asks: true},
		"a template, and scaled":    {arrived: version, planned: attributes{"max_size": "3"}, asks: true},
		"a template, and reverted":  {arrived: version, planned: attributes{version: "1"}},
		"a template, and a trigger": {arrived: version, planned: attributes{"tag.0.value": "1"}},
		"a configuration":           {arrived: "launch_configuration", asks: true},
		"a mixed policy":            {arrived: "mixed_instances_policy.0.a", asks: true},
		"a trigger":                 {arrived: "tag.0.value", asks: true},
	} {
		inWorld(t, name, group, func(t *testing.T, w *world) {
			if w.cutOffGroup(); tt.isOld {
				w.cutOff()
			}
			if w.set(tt.arrived, "2"); tt.planned != nil {
				maps.Copy(w.change.After, tt.planned)
				w.plans(tfjson.ActionUpdate)
			}
			w.wantEnding(w.awaitCutOff(), map[bool]ending{true: {exit: result.ExitPerson}}[tt.asks])
		})
	}
	inWorld(t, "a revert is cut off too", group, func(t *testing.T, w *world) {
		w.cutOffGroup()
		w.change.Before[version] = "2"
		w.plans(tfjson.ActionUpdate)
		must(t, w.awaitCutOff())
		if must(t, w.NoteGroups(t.Context())); len(w.Resumption.Groups) > 0 {
			t.Error("a new digest would hide the first update")
		}
		w.edit(func(r *approval.Ledger) {
			r.NoteUpdates(map[string]approval.Steps{group: {Update: approval.Begun, UpdateBegan: 1}}, "", "")
		})
		w.set(version, "1")
		w.change.After["max_size"] = "3"
		w.wantEnding(w.awaitCutOff(), ending{exit: result.ExitPerson})
	})
}

func TestGroupThatWasRecordedAheadIsJudgedByItsDigest(t *testing.T) {
	for arrived, want := range map[string]ending{"launch_template.0.version": {exit: result.ExitPerson}, "max_size": {}} {
		inWorld(t, arrived, group, func(t *testing.T, w *world) {
			w.cutOffGroup()
			w.putOnRecord(approval.Update{Ahead: true, Group: w.Resumption.Groups[group]})
			w.set(arrived, "2")
			w.change.After["max_size"] = "3" // the next apply also has an edit of its own
			w.plans(tfjson.ActionUpdate)
			w.wantEnding(w.awaitCutOff(), want)
		})
	}
}
