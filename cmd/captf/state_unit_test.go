package main

import (
	"net/http/httptest"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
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

// A copy in several Secrets counts as one backup.
func TestInventoryCountsCopies(t *testing.T) {
	found := map[string]*entry{}
	for _, name := range []string{naming.BackupSecret("s", 1, 0), naming.BackupSecret("s", 1, 1), naming.BackupSecret("s", 2, 0)} {
		addSecret(found, metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{naming.LabelCopySuffix: "s"}}})
	}
	if got := len(found["/s"].copies); got != 2 {
		t.Errorf("%d copies, want 2", got)
	}
}
