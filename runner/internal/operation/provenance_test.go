package operation

import (
	"encoding/json"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"
)

func TestLossesOf(t *testing.T) {
	const lost = `{"address":"a.lost","mode":"managed","change":{"actions":["delete"]}}`
	for name, tt := range map[string]struct {
		object, change string // of a second resource
		losses         int
		keeps          bool
	}{
		"unchanged":         {`"mode":"managed"`, `"change":{"actions":["no-op"]}`, 1, true},
		"replaced":          {`"mode":"managed"`, `"change":{"actions":["delete","create"]}`, 2, false},
		"tainted":           {`"mode":"managed","tainted":true`, `"change":{"actions":["delete","create"]}`, 1, false},
		"deposed":           {`"mode":"managed"`, `"deposed":"1","change":{"actions":["delete"]}`, 1, true},
		"named by -replace": {`"mode":"managed"`, `"action_reason":"replace_by_request","change":{"actions":["delete","create"]}`, 1, false},
		"imported":          {`"mode":"managed"`, `"change":{"actions":["no-op"],"importing":{"id":"1"}}`, 1, false},
		"a data source":     {`"mode":"data"`, `"change":{"actions":["read"]}`, 1, false},
	} {
		var shown tfjson.Plan
		err := json.Unmarshal([]byte(`{"format_version":"1.2","prior_state":{"format_version":"1.0","values":{"root_module":{"resources":[{"address":"a.lost","mode":"managed"}],`+
			`"child_modules":[{"resources":[{"address":"module.m.a.b",`+tt.object+`}]}]}}},"resource_changes":[`+lost+`,{"address":"module.m.a.b","mode":"managed",`+tt.change+`}]}`), &shown)
		if err != nil {
			t.Fatal(err)
		}
		if losses, keeps := lossesOf(&shown); losses.Delete+losses.Replace != tt.losses || keeps != tt.keeps {
			t.Errorf("%s: it loses %+v, and keeps one: %t", name, losses, keeps)
		}
	}
}
