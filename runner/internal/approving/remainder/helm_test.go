package remainder

import (
	"encoding/json"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
)

func TestApprovalCoversTheStatusOfItsOwnRevision(t *testing.T) {
	const at = "module.m.helm_release.a"
	revision := func(number json.Number, status string) object {
		return object{"id": "a", "status": status, "values": "old", "metadata": object{"first_deployed": "1", "last_deployed": "100", "revision": number}}
	}
	wanted := object{"id": "a", "status": "deployed", "values": "new", "metadata": unknown{}}
	started := func(revision int, stage approval.Stage) approval.Steps {
		return approval.Steps{Update: stage, UpdateBegan: 99, Revision: revision}
	}
	upgrade := stored(t, planOf(changeAt(at, update, revision("1", "deployed"), wanted)))
	for name, c := range map[string]struct {
		now   object
		steps approval.Steps
		want  string
	}{
		"pending":                     {revision("2", "pending-upgrade"), started(1, approval.Begun), ""},
		"unlocked":                    {revision("2", "failed"), started(1, approval.Begun), ""},
		"unlocked, and started again": {revision("2", "failed"), started(2, approval.Begun), ""},
		"pending again":               {revision("3", "pending-upgrade"), started(2, approval.Begun), ""},
		"failed by itself":            {revision("2", "failed"), started(1, approval.Failed), "(status)"},
		"a later revision":            {revision("3", "failed"), started(1, approval.Begun), "(status)"},
		"being uninstalled":           {revision("2", "uninstalling"), started(1, approval.Begun), "(status)"},
		"begun by an older runner":    {revision("2", "failed"), approval.Steps{Update: approval.Begun}, "(status)"},
	} {
		now := configured(t, planOf(changeAt(at, update, c.now, wanted)), "helm_release.a", `{}`)
		wantDifference(t, name, upgrade.Check(progressAt(at, c.steps), now), c.want)
	}

	// The update that finishes a cut-off install can be cut off too.
	install := stored(t, planOf(changeAt(at, create, nil, wanted)))
	finishing := started(1, approval.Begun)
	finishing.Recovered = true
	for number, want := range map[json.Number]string{"2": "", "3": "upgraded since"} {
		imported := with(revision(number, "pending-upgrade"), "values", nil)
		wantDifference(t, "finish", install.Check(progressAt(at, finishing), planOf(changeAt(at, update, imported, wanted))), want)
	}
}
