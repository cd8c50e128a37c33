package writeonly

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/internal/recovery/graph"
)

func TestLeftBehind(t *testing.T) {
	const password, store = "ephemeral.random_password.p", "terraform_data.store"
	var dot strings.Builder
	for from, to := range map[string]string{
		"db.a": password, "db.b": password, store: password, "db.reader": store, "db.own": "ephemeral.random_password.own",
	} {
		fmt.Fprintf(&dot, "\"[root] %s (expand)\" [shape = \"box\"]\n\"[root] %s (expand)\" [shape = \"box\"]\n", from, to)
		fmt.Fprintf(&dot, "\"[root] %s (expand)\" -> \"[root] %s (expand)\"\n", from, to)
	}
	g, err := graph.Read(strings.NewReader(dot.String()))
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ sent, planned, want string }{
		{"db.a", "db.b", "db.a"},
		{store, "db.b", store},
		{"db.a", "db.a db.b", ""},
		{"db.a", "db.own", ""},
		{store, "db.reader", ""},
	} {
		if behind, _ := LeftBehind(strings.Fields(tt.sent), strings.Fields(tt.planned), g); !slices.Equal(behind, strings.Fields(tt.want)) {
			t.Errorf("%+v: %q", tt, behind)
		}
	}
}

func TestDigestChangesOnlyIfTheSecretIsSent(t *testing.T) {
	digest := func(id, size string, version int) string {
		const state = `{"version": 4, "resources": [{"mode": "managed", "type": "db", "name": "a",
			"instances": [{"attributes": {"id": %q, "size": %q, "password_wo_version": %d}}]}]}`
		return Digests(fmt.Appendf(nil, state, id, size, version))["db.a"]
	}
	first := digest("1", "small", 1)
	if first != digest("1", "large", 1) || first == digest("2", "small", 1) || first == digest("1", "small", 2) {
		t.Error("a digest must change with the object or the version, and with nothing else")
	}
}

func TestVersionZeroCountsWhereItIsTheDefault(t *testing.T) {
	for attributes, counts := range map[string]bool{
		`"secret_data": "", "secret_data_wo_version": 0`:      true,
		`"secret_data": null, "secret_data_wo_version": 0`:    true,
		`"secret_data": "plain", "secret_data_wo_version": 0`: false,
		`"data": null, "data_wo_revision": 0`:                 false,
		`"password": null, "password_wo_version": null`:       false,
	} {
		const state = `{"version": 4, "resources": [{"mode": "managed", "type": "db", "name": "a", "instances": [{"attributes": {%s}}]}]}`
		if _, got := Digests(fmt.Appendf(nil, state, attributes))["db.a"]; got != counts {
			t.Errorf("%s: it counts: %t", attributes, got)
		}
	}
}
