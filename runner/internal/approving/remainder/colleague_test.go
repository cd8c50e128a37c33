package remainder

import (
	"encoding/json"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/approval"
)

func progressAt(at string, s approval.Steps) approval.Progress {
	return approval.Progress{Resources: map[string]approval.Steps{at: s}}
}

// configured gives a plan the configuration of one resource in the module m.
func configured(t *testing.T, p Plan, resource, expressions string) Plan {
	t.Helper()
	text := `{"root_module": {"module_calls": {"m": {"module": {"resources": [{"address": "` + resource + `", "expressions": ` + expressions + `}]}}}}}`
	if err := json.Unmarshal([]byte(text), &p.Config); err != nil {
		t.Fatal(err)
	}
	return p
}

func kubeObject(uid string) object {
	return object{"id": "shop/a", "metadata": list{object{"name": "a", "uid": uid}}}
}

func helmRelease(status string, deployed, revision json.Number) object {
	return object{"id": "a", "status": status, "metadata": object{"first_deployed": deployed, "revision": revision}}
}

func TestHalfMadeObjectIsReplacedOnlyOnEvidence(t *testing.T) {
	stopped := approval.Steps{Create: approval.Stopped}
	recovered := approval.Steps{Create: approval.Begun, Recovered: true}
	const refused = "nothing shows"
	for name, c := range map[string]struct {
		kind     string
		object   object
		recorded string
		steps    approval.Steps
		want     string
	}{
		"recorded UID":         {"kubernetes_job_v1", kubeObject("1"), "1", stopped, ""},
		"namesake":             {"kubernetes_job_v1", kubeObject("2"), "1", stopped, refused},
		"fixed by hand":        {"kubernetes_job_v1", with(kubeObject("1"), "image", "fixed"), "1", stopped, "(image)"},
		"upgraded by hand":     {"helm_release", helmRelease("deployed", "1", "2"), "1", stopped, "upgraded since"},
		"recorded name":        {"aws_sqs_queue", object{"id": "a"}, "a", stopped, refused},
		"UID from the user":    {"grafana_folder", object{"id": "a", "uid": "a"}, "a", stopped, refused},
		"ID from the cloud":    {"aws_security_group", object{"id": "sg-1"}, "sg-1", recovered, ""},
		"only in a new parent": {"aws_security_group", object{"id": "sg-1"}, "", recovered, refused},
		"still installing":     {"helm_release", helmRelease("pending-install", "1", "1"), "", recovered, ""},
		"installed since":      {"helm_release", helmRelease("deployed", "1", "1"), "", recovered, refused},
		"somebody's install":   {"helm_release", helmRelease("pending-install", "2", "1"), "1", stopped, refused},
		"state-only":           {"terraform_data", object{"id": "a"}, "", stopped, ""},
	} {
		at := c.kind + ".a"
		wanted := object{"id": unknown{}, "metadata": list{object{"name": "a", "uid": unknown{}}}}
		progress := progressAt(at, c.steps)
		progress.NoteMade(c.kind, c.recorded)
		now := planOf(because(tfjson.ActionReasonReplaceBecauseTainted, changeAt(at, replace, c.object, wanted)))
		wantDifference(t, name, stored(t, planOf(changeAt(at, create, nil, wanted))).Check(progress, now), c.want)
	}
}

func TestStartedDeleteNeedsTheIdentity(t *testing.T) {
	const refused = "its delete was started"
	for name, c := range map[string]struct {
		kind      string
		seen, now object
		want      string
	}{
		"same UID":          {"kubernetes_secret", kubeObject("1"), kubeObject("1"), ""},
		"other UID":         {"kubernetes_secret", kubeObject("1"), kubeObject("2"), refused},
		"equal":             {"aws_sqs_queue", object{"id": "a"}, object{"id": "a"}, refused},
		"ID from the cloud": {"aws_instance", object{"id": "i-1"}, object{"id": "i-1", "reason": "terminated"}, ""},
		"uninstalling":      {"helm_release", helmRelease("deployed", "1", "1"), helmRelease("uninstalling", "1", "1"), ""},
		"installed again":   {"helm_release", helmRelease("deployed", "1", "1"), helmRelease("deployed", "2", "1"), refused},
		"state-only":        {"time_sleep", object{"id": "a"}, object{"id": "a"}, ""},
	} {
		at := c.kind + ".a"
		next := object{"id": "b"}
		replacing := func(old object) *tfjson.ResourceChange {
			return because(tfjson.ActionReasonReplaceBecauseCannotUpdate, changeAt(at, replace, old, next))
		}
		for form, plans := range map[string][2]Plan{
			"delete":  {planOf(changeAt(at, remove, c.seen, nil)), planOf(changeAt(at, remove, c.now, nil))},
			"replace": {planOf(replacing(c.seen)), planOf(replacing(c.now))},
			"deposed": {planOf(changeAt(at, swap, c.seen, next)), planOf(changeAt(at, noOp, next, next), deposed(changeAt(at, remove, c.now, nil)))},
		} {
			for _, stage := range []approval.Stage{approval.Begun, approval.Stopped, approval.Failed} {
				differences := stored(t, plans[0]).Check(progressAt(at, approval.Steps{Delete: stage}), plans[1])
				wantDifference(t, name+", "+form+", "+string(stage), differences, c.want)
				if stop := CauseOf(differences); stop.NeedsPlan {
					t.Errorf("%s, %s, %s: %+v, but the same command works once the object has gone", name, form, stage, stop)
				}
			}
		}
	}
}

func TestFinishOnlyAddsWhatAnImportCannotRead(t *testing.T) {
	labelled := func(labels object) object {
		return object{"metadata": list{object{"labels": labels}}, "image": "typo", "wait_for_rollout": true}
	}
	labels := object{"team": "a", "kubernetes.io/os": "linux", "app.kubernetes.io/name": "shop"}
	deployment := labelled(labels)
	release := object{"id": "a", "status": "deployed", "values": "a: b", "metadata": unknown{}}
	for name, c := range map[string]struct {
		kind             string
		imported, wanted object
		want             string
	}{
		"setting":           {"kubernetes_deployment", with(deployment, "wait_for_rollout", nil), deployment, ""},
		"hidden label":      {"kubernetes_deployment", labelled(with(labels, "kubernetes.io/os", nil)), deployment, ""},
		"corrected image":   {"kubernetes_deployment", with(deployment, "image", "fixed"), deployment, "(image)"},
		"added label":       {"kubernetes_deployment", labelled(with(labels, "fix", "1")), deployment, "(metadata)"},
		"removed label":     {"kubernetes_deployment", labelled(with(labels, "team", nil)), deployment, "(metadata)"},
		"removed app label": {"kubernetes_deployment", labelled(with(labels, "app.kubernetes.io/name", nil)), deployment, "(metadata)"},
		"first revision":    {"helm_release", helmRelease("deployed", "1", "1"), release, ""},
		"upgraded":          {"helm_release", helmRelease("deployed", "1", "2"), release, "upgraded since"},
	} {
		at := c.kind + ".a"
		approved := stored(t, planOf(changeAt(at, create, nil, c.wanted)))
		progress := progressAt(at, approval.Steps{Create: approval.Begun, Recovered: true})
		wantDifference(t, name, approved.Check(progress, planOf(changeAt(at, update, c.imported, c.wanted))), c.want)
	}
}

func TestUnknownValueDoesNotWipeAHotfix(t *testing.T) {
	const at = `module.m["x"].cloud_vm.a`
	const expressions = `{"data": {"references": ["x"]}, "meta": [{"labels": {"references": ["x"]}}]}`
	meta := func(labels, version value) list { return list{object{"labels": labels, "version": version}} }
	old := object{"id": "a", "data": object{"a": "1"}, "serial": "1", "meta": meta(nil, "1"), "rule": list{}}
	next := object{"id": "a", "data": unknown{}, "serial": unknown{}, "meta": meta(unknown{}, unknown{}), "rule": unknown{}}
	hotfix := object{"a": "1", "fix": "1"}
	for name, c := range map[string]struct {
		now   object
		stage approval.Stage
		want  string
	}{
		"untouched":           {old, approval.Waiting, ""},
		"computed":            {with(old, "serial", "2"), approval.Waiting, ""},
		"computed in a block": {with(old, "meta", meta(nil, "2")), approval.Waiting, ""},
		"argument":            {with(old, "data", hotfix), approval.Waiting, "(data)"},
		"argument in a block": {with(old, "meta", meta(hotfix, "1")), approval.Waiting, "(meta)"},
		"dynamic block":       {with(old, "rule", list{hotfix}), approval.Waiting, "(rule)"},
		"after a failure":     {with(old, "data", hotfix), approval.Failed, "(data)"},
		"the update's own":    {with(old, "data", hotfix), approval.Begun, ""},
	} {
		approved := stored(t, planOf(changeAt(at, update, old, next)))
		now := configured(t, planOf(changeAt(at, update, c.now, next)), "cloud_vm.a", expressions)
		wantDifference(t, name, approved.Check(progressAt(at, approval.Steps{Update: c.stage}), now), c.want)
	}
}

func TestDeferredReadKeepsItsArguments(t *testing.T) {
	const at = `module.m.data.cloud_policy.a["ann"]`
	const expressions = `{"owner": {"references": ["x"]}, "size": {"references": ["x"]}, "zone": {"constant_value": "a"}}`
	user := changeAt("cloud_vm.a", create, nil, object{"policy": unknown{}})
	deferring := func(at string, values object) Plan {
		read := changeAt(at, tfjson.Actions{"read"}, nil, values)
		read.Mode = tfjson.DataResourceMode
		return configured(t, planOf(user, read), "data.cloud_policy.a", expressions)
	}
	havingRead := func(values object) Plan {
		p := planOf(user)
		read := &tfjson.StateResource{Address: at, Mode: tfjson.DataResourceMode, AttributeValues: values}
		p.PriorState = &tfjson.State{Values: &tfjson.StateValues{RootModule: &tfjson.StateModule{Resources: []*tfjson.StateResource{read}}}}
		return p
	}
	statement := func(effect value, users ...value) list { return list{object{"effect": effect, "users": users}} }
	shown := object{"json": unknown{}, "owner": nil, "size": json.Number("0"), "zone": "a", "statement": statement(nil, secret)}
	read := object{"json": "{}", "owner": "", "size": 0.0, "zone": "a.", "statement": statement("Allow", secret)}
	approved := stored(t, deferring(at, shown))
	for name, c := range map[string]struct {
		now  Plan
		want string
	}{
		"still deferred":        {deferring(at, shown), ""},
		"read, with defaults":   {havingRead(read), ""},
		"deferred, with bob":    {deferring(at, with(shown, "statement", statement(nil, secret, "bob"))), "(statement)"},
		"read, with bob":        {havingRead(with(read, "statement", statement("Allow", secret, "bob"))), "(statement)"},
		"read, no longer null":  {havingRead(with(read, "owner", "bob")), "(owner)"},
		"read, with a new list": {havingRead(with(read, "statement", statement(list{"bob"}, secret))), "(statement)"},
		"another instance":      {deferring(`module.m.data.cloud_policy.a["bob"]`, shown), "read was not approved"},
		"no instance":           {planOf(user), "read is no longer planned"},
	} {
		wantDifference(t, name, approved.Check(approval.Progress{}, c.now), c.want)
	}
}

func TestLostPasswordIsSentAgain(t *testing.T) {
	const at = "module.m.aws_ssm_parameter.a"
	wanted := object{"value": unknown{}}
	now := configured(t, planOf(changeAt(at, update, object{"value": "lost"}, wanted)), "aws_ssm_parameter.a", `{"value": {"references": ["x"]}}`)
	progress := progressAt(at, approval.Steps{Create: approval.Ended, Recovered: true})
	wantDifference(t, "lost", stored(t, planOf(changeAt(at, create, nil, wanted))).Check(progress, now), "")
}
