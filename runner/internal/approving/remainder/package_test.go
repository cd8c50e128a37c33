package remainder

import (
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/approval"
)

func TestDifferenceSaysWhetherItIsInAPackage(t *testing.T) {
	old := object{"id": "a", "source_code_hash": "1", "memory": "small"}
	next := with(old, "source_code_hash", "2")
	rebuilt, larger := with(next, "source_code_hash", "3"), with(next, "memory", "large")
	function := func(actions tfjson.Actions, before, after value) Plan {
		return planOf(changeAt("cloud_function.source_code_hash", actions, before, after))
	}
	input := func(name string) Plan {
		p := planOf()
		p.Inputs = map[string]string{name: "digest"}
		return p
	}
	for name, c := range map[string]struct {
		approved, now Plan
		want          bool
	}{
		"a create with other code":   {function(create, nil, next), function(create, nil, rebuilt), true},
		"a create with more memory":  {function(create, nil, next), function(create, nil, larger), false},
		"an update with other code":  {function(update, old, next), function(update, old, rebuilt), true},
		"an update with more memory": {function(update, old, next), function(update, old, larger), false},
		"other code after a create":  {function(create, nil, next), function(update, next, rebuilt), true},
		"a delete":                   {planOf(), function(remove, old, nil), false},
		"a new archive":              {planOf(), input("file function.zip"), true},
		"another file":               {planOf(), input("file function.zip notes.txt"), false},
		"a variable":                 {planOf(), input("var.zip"), false},
	} {
		got := stored(t, c.approved).Check(approval.Progress{}, c.now)
		if len(got) != 1 || got[0].InPackage != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
