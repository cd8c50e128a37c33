//go:build integration

package launchcmd

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

func TestKilledAfterCheckpoints(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	term.kubelet.Resources = 3
	id := naming.Suffix(term.kubelet.Object) // that of each resource in its state
	ended := term.begin(term.args("apply")...)
	term.end(jobtest.End{Code: 137, Serial: 3, Condition: batchv1.JobReasonBackoffLimitExceeded,
		Message: `{"version":1,"op":"apply","error":null,"partial":true,"unsaved":{"count":4,"resources":[
			{"address":"a.r3","action":"create"},{"address":"a.r2","action":"create","id":"other"},
			{"address":"a.r1","action":"create","id":"` + id + `"},{"address":"a.r0","action":"create","id":"` + id + `"}]}}`})
	term.code(ended, 3)
	for _, want := range []string{"the runner was ended by SIGKILL (exit code 137)\n", "2 resources may exist", "create a.r3", "create a.r2 other"} {
		term.says(term.err, want)
	}
}

func TestCutOffUpdateIsNotToBeImportedOrDeleted(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	ended := term.begin(term.args("apply")...)
	term.end(jobtest.End{Code: 3, Serial: 1, Condition: batchv1.JobReasonPodFailurePolicy,
		Message: `{"version":1,"op":"apply","error":{"kind":"interrupted"},"unsaved":{"count":3,"resources":[{"address":"a.b","action":"update"}]}}`})
	term.code(ended, 3)
	term.says(term.err, "1 change to what the state has may be unfinished", "update a.b", "no room for 2 more changes")
	if strings.Contains(term.err.String(), "import") {
		t.Errorf("the advice is for a create:\n%s", term.err)
	}
}
