package tfstate

import (
	"strings"
	"testing"
)

func TestOnlyAnotherProviderOrSchemaChangesTheFormat(t *testing.T) {
	const stored = `{"version": 4, "resources": [{"mode": "managed", "type": "a", "name": "b", "provider": "registry.terraform.io/a", "instances": [
		{"schema_version": 1, "identity_schema_version": 0, "attributes": {"id": "x"}},
		{"schema_version": 3, "deposed": "00000001"}]}]}`
	for _, row := range []struct {
		old, new string
		want     bool
	}{
		{"terraform.io", "opentofu.org", true},
		{`"schema_version": 1`, `"schema_version": 2`, true},
		{`"schema_version": 3`, `"schema_version": 1`, true},
		{`"identity_schema_version": 0`, `"identity_schema_version": 1`, true},
		{`"identity_schema_version": 0,`, "", false}, // only newer versions of Terraform write it
		{`"x"`, `"y"`, false},
		{`"b", "provider": "registry.terraform.io/a"`, `"c", "provider": "other"`, false},
		{stored, "encrypted", false},
	} {
		next := strings.Replace(stored, row.old, row.new, 1)
		if ChangesFormat([]byte(stored), []byte(next)) != row.want || ChangesFormat([]byte(next), []byte(stored)) != row.want {
			t.Errorf("%s in place of %s: want %t", row.new, row.old, row.want)
		}
	}
}

func TestOnlyANewIdentityChangesTheFormat(t *testing.T) {
	state := func(more string) []byte {
		return []byte(`{"version": 4, "resources": [{"mode": "managed", "type": "a", "name": "b", "instances": [{"identity_schema_version": 0` + more + `}]}]}`)
	}
	without, null, with := state(""), state(`, "identity": null`), state(`, "identity": {"id": "x"}`)
	if !ChangesFormat(without, with) || !ChangesFormat(null, with) {
		t.Error("a new identity is no change")
	}
	if ChangesFormat(with, with) || ChangesFormat(with, without) || ChangesFormat(without, null) {
		t.Error("a state without a new identity has changed")
	}
}
