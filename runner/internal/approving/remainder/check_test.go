package remainder

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/approval"
)

// secret is a part of the tests' values, and must not be stored.
const secret = "hunter2"

var (
	noOp    = tfjson.Actions{"no-op"}
	create  = tfjson.Actions{"create"}
	update  = tfjson.Actions{"update"}
	remove  = tfjson.Actions{"delete"}
	replace = tfjson.Actions{"delete", "create"}
	swap    = tfjson.Actions{"create", "delete"}
)

func changeAt(at string, actions tfjson.Actions, before, after value) *tfjson.ResourceChange {
	known := func(leaf value) value {
		if hasUnknown(leaf) {
			return nil
		}
		return leaf
	}
	mask := mapLeaves(after, func(leaf value) value { return hasUnknown(leaf) })
	return &tfjson.ResourceChange{Address: at, Mode: tfjson.ManagedResourceMode, Change: &tfjson.Change{Actions: actions, Before: before, After: mapLeaves(after, known), AfterUnknown: mask}}
}

func because(reason tfjson.ActionReason, rc *tfjson.ResourceChange) *tfjson.ResourceChange {
	rc.ActionReason = reason
	return rc
}

func deposed(rc *tfjson.ResourceChange) *tfjson.ResourceChange {
	rc.DeposedKey = "00000001"
	return rc
}

func changes(all ...*tfjson.ResourceChange) []*tfjson.ResourceChange { return all }

func with(o object, name string, v value) object {
	o = maps.Clone(o)
	o[name] = v
	return o
}

func planOf(all ...*tfjson.ResourceChange) Plan {
	return Plan{Plan: &tfjson.Plan{ResourceChanges: all}, Key: []byte("key")}
}

// stored returns the approved plan as a later run reads it.
func stored(t *testing.T, p Plan) Approved {
	t.Helper()
	approved, err := approval.Decode[Approved](approval.Encode(Approve(p)))
	if err != nil || strings.Contains(fmt.Sprint(approved), secret) {
		t.Fatalf("stored: %+v, %v", approved, err)
	}
	return approved
}

func wantDifference(t *testing.T, name string, differences []Difference, want string) {
	t.Helper()
	got := strings.Join(Texts(differences), "; ")
	if !strings.Contains(got, want) || (want == "" && got != "") {
		t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

func TestOneObjectAfterAKill(t *testing.T) {
	type steps = approval.Steps
	vm := func(actions tfjson.Actions, before, after value) *tfjson.ResourceChange {
		return changeAt("cloud_vm.a", actions, before, after)
	}
	old := object{"id": "a", "size": "small", "status": "running", "ip": "10.0.0.1", "read": "x"}
	large := with(old, "size", "large")
	created := vm(create, nil, large)
	resized := vm(update, old, large)
	deleted := vm(remove, old, nil)
	tainted := because(tfjson.ActionReasonReplaceBecauseTainted, vm(replace, old, large))
	requested := because(tfjson.ActionReasonReplaceByRequest, vm(replace, old, old))
	needed := because(tfjson.ActionReasonReplaceBecauseCannotUpdate, vm(replace, old, large))
	inState := changeAt("random_id.a", create, nil, large)
	doubted := changeAt("cloud_vm.doubted", create, nil, large)
	fleeting := changeAt("kubernetes_job_v1.a", create, nil, object{"spec": list{object{"ttl_seconds_after_finished": "0"}}})
	moved := vm(noOp, old, old)
	moved.PreviousAddress = "cloud_vm.b"
	imported := vm(noOp, old, old)
	imported.Change.Importing = &tfjson.Importing{ID: "a"}
	withList := func(elements ...value) *tfjson.ResourceChange { return vm(create, nil, object{"list": elements}) }
	sizeless := maps.Clone(old)
	delete(sizeless, "size")
	disk := func(size, kind value) object { return object{"disk": list{object{"size": size, "kind": kind}}} }
	withDisk := vm(create, nil, object{"disk": list{object{"id": unknown{}, "size": "large"}}})
	labelled := func(version string) *tfjson.ResourceChange {
		meta := object{"uid": "1", "version": version}
		return vm(update, object{"metadata": list{meta}}, object{"metadata": list{with(meta, "label", "new")}})
	}
	for name, c := range map[string]struct {
		approved, now *tfjson.ResourceChange
		steps         steps
		want          string
	}{
		"recovered and updated":     {created, resized, steps{Create: approval.Begun, Recovered: true}, ""},
		"complete, and fixed since": {created, resized, steps{Create: approval.Ended, Recovered: true}, "(size)"},
		"complete, but not read":    {created, vm(update, with(old, "size", nil), large), steps{Create: approval.Ended, Recovered: true}, ""},
		"Job that has not begun":    {fleeting, fleeting, steps{}, ""},
		"Job that may have run":     {fleeting, fleeting, steps{Create: approval.Stopped}, "may have run"},
		"in doubt":                  {doubted, doubted, steps{Create: approval.Stopped}, "may have left an object"},
		"updated to another value":  {created, vm(update, old, with(old, "size", "huge")), steps{Recovered: true}, "(size)"},
		"import has left a null":    {created, vm(update, large, with(large, "logs", false)), steps{Recovered: true}, ""},
		"updated twice":             {created, resized, steps{Recovered: true, Update: approval.Ended}, "differs again (size)"},
		"of unknown origin":         {created, tainted, steps{Create: approval.Begun}, "not approved"},
		"half-made":                 {created, tainted, steps{Create: approval.Begun, Recovered: true}, "nothing shows"},
		"complete, and replaced":    {created, tainted, steps{Create: approval.Ended, Recovered: true}, "not approved"},
		"cut off, but not tainted":  {created, needed, steps{Create: approval.Stopped}, "not approved"},
		"named":                     {created, tainted, steps{Recovered: true, Named: true}, "a person"},
		"failed":                    {created, tainted, steps{Create: approval.Failed, Recovered: true}, "has failed"},
		"requested":                 {requested, requested, steps{}, "may have ended"},
		"requested, and lost":       {requested, vm(noOp, old, old), steps{}, "no longer planned"},
		"needed":                    {needed, needed, steps{}, ""},
		"in another order":          {vm(swap, old, large), needed, steps{}, "instead of"},
		"replaced, and not updated": {resized, needed, steps{}, "replace instead of update"},
		"update is lost":            {resized, vm(noOp, old, old), steps{}, "no longer planned"},
		"update was not recorded":   {resized, vm(noOp, large, large), steps{}, ""},
		"delete is lost":            {deleted, vm(noOp, old, old), steps{}, "no longer planned"},
		"shutting down":             {deleted, vm(remove, with(with(old, "status", "stopping"), "ip", ""), nil), steps{}, ""},
		"namesake":                  {deleted, vm(remove, large, nil), steps{}, "not the object"},
		"lost with the state":       {inState, inState, steps{Create: approval.Ended}, ""},
		"its provisioner has run":   {inState, inState, steps{Create: approval.Ended, Provisioned: true}, "created once"},
		"provisioner reads another": {resized, vm(update, with(old, "read", "y"), with(large, "read", "y")), steps{}, "a provisioner"},
		"approved move":             {moved, moved, steps{}, ""},
		"approved import":           {imported, imported, steps{}, ""},
		"other move":                {imported, moved, steps{}, "move was not"},
		"other import":              {moved, imported, steps{}, "import was not"},
		"set is sorted anew":        {withList("b", "c", unknown{}), withList("a", "b", "c"), steps{}, ""},
		"list has another order":    {withList("b", "c", unknown{}), withList("c", "b", "a"), steps{}, "(list)"},
		"list has grown":            {withList("b", unknown{}), withList("b", "c", "d"), steps{}, "(list)"},
		"update of a successor":     {resized, vm(update, with(old, "uid", "2"), with(large, "uid", "2")), steps{}, "not the object"},
		"created without a value":   {created, vm(create, nil, sizeless), steps{}, "(an argument)"},
		"updated without a value":   {resized, vm(update, sizeless, sizeless), steps{}, "(an argument)"},
		"block is finished":         {withDisk, vm(update, disk("small", "read"), disk("large", "read")), steps{Recovered: true}, ""},
		"block gets another value":  {withDisk, vm(update, disk("small", "read"), disk("huge", "read")), steps{Recovered: true}, "(disk)"},
		"other resource version":    {labelled("1"), labelled("2"), steps{}, ""},
	} {
		approved := planOf(c.approved)
		now := planOf(c.now)
		approved.References = []string{"cloud_vm.a.read"}
		now.References = approved.References
		now.InDoubt = map[string]bool{doubted.Address: true}
		progress := approval.Progress{Resources: map[string]steps{c.now.Address: c.steps}}
		wantDifference(t, name, stored(t, approved).Check(progress, now), c.want)
	}
}

func TestWhatIsBesideTheResources(t *testing.T) {
	withOutput := func(v value) Plan {
		p := planOf()
		p.OutputChanges = map[string]*tfjson.Change{"vm": changeAt("", create, nil, v).Change}
		return p
	}
	var none approval.Progress
	approved := stored(t, withOutput(object{"id": unknown{}, "size": "small", "tags": nil}))
	now := withOutput(object{"id": "a", "size": "small", "tags": object{}})
	wantDifference(t, "known output", approved.Check(none, now), "")
	wantDifference(t, "other output", approved.Check(none, withOutput(object{"id": "a", "size": "large"})), "output.vm")
	now.Inputs = map[string]string{"file run.sh": "1"}
	wantDifference(t, "input", approved.Check(none, now), "file run.sh is new")
	invoking := planOf()
	invoking.ActionInvocations = []*tfjson.ActionInvocation{{}}
	wantDifference(t, "action", stored(t, invoking).Check(none, planOf()), "invokes actions")
}
