package launch

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/naming"
)

func TestOnlyPlansAndAppliesGetThePolicy(t *testing.T) {
	for _, tt := range []struct {
		op    naming.Op
		scope *naming.Scope
		want  bool
	}{
		{naming.Apply, nil, true},
		{naming.Plan, nil, true},
		{naming.Plan, &naming.Scope{Targets: []string{"a.b"}}, true},
		{naming.Plan, &naming.Scope{Destroy: true}, false},
		{naming.Destroy, nil, false},
		{naming.Drift, nil, false},
		{naming.Refresh, nil, false},
		{naming.Recover, nil, false},
	} {
		job, err := NewJob(order(t, tt.op, func(o *Order) { o.Template.Policy, o.Desired.Scope = "/rules/$(check)", tt.scope }))
		if err != nil {
			t.Fatal(err)
		}
		if args := job.Spec.Template.Spec.Containers[0].Args; slices.Contains(args, "--policy=/rules/$$(check)") != tt.want {
			t.Errorf("%s %+v: %q", tt.op, tt.scope, args)
		}
	}
}

func TestPolicyNeedsAnAbsolutePath(t *testing.T) {
	if _, err := NewJob(order(t, naming.Apply, func(o *Order) { o.Template.Policy = "check.sh" })); err == nil || !strings.Contains(err.Error(), "absolute") {
		t.Errorf("error %v", err)
	}
}

// A released captf follows up a Job only if it knows each field of its Template.
func TestTemplateWithoutAPolicyIsStoredAsBefore(t *testing.T) {
	if text, err := json.Marshal(Template{}); err != nil || strings.Contains(string(text), `"Policy"`) {
		t.Errorf("%s, %v", text, err)
	}
}
