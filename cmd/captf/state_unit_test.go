package main

import (
	"net/http/httptest"
	"testing"
)

func TestExplainFromAStateServer(t *testing.T) {
	t.Parallel()
	const doc = `{"version":4,"terraform_version":"1.12.6","serial":3,"lineage":"3f2a","outputs":{},"resources":[]}`
	server := httptest.NewServer(stateServer(t, doc))
	defer server.Close()
	address := server.URL + "/states/prod"
	for _, env := range []string{"STATESRV_", "TF_HTTP_"} {
		p := program{env: []string{env + "USERNAME=ops", env + "PASSWORD=s3cr3t-w0rd"}}
		p.run(t, "state", "explain", address).want(t, 0, "serial          3", "lineage         3f2a", "it is the current state")
	}
	program{}.run(t, "state", "explain", address).want(t, 1, "credentials are needed", "STATESRV_USERNAME")
	program{}.run(t, "state", "explain", server.URL+"/nothing").want(t, 2, "/states/")
}

func TestInstancesAreCounted(t *testing.T) {
	for instances, want := range map[string]string{
		`{}`:                                 "1 resource",
		`{}, {"deposed": "a"}`:               "1 resource",
		`{"index_key": 0}, {"index_key": 1}`: "1 resource with 2 instances",
	} {
		plain := `{"version": 4, "serial": 1, "lineage": "l", "resources": [{"mode": "data", "type": "a", "name": "b", "instances": [{}]},
			{"mode": "managed", "type": "a", "name": "b", "instances": [` + instances + `]}]}`
		if got := countResources(1, []byte(plain)); got != want {
			t.Errorf("%s: %q, want %q", instances, got, want)
		}
	}
}
