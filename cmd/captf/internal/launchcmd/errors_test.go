//go:build integration

package launchcmd

import (
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"
)

func TestDestroyOfAMistypedName(t *testing.T) {
	term := setUp(t)
	if err := term.kubelet.WriteState(t.Context(), 1, ""); err != nil {
		t.Fatal(err)
	}
	term.must(0, "destroy", "tc/prdo")
	term.says(term.err, "has no state of tc/prdo", "did you mean prod?")

	term.env.Connect = func() (kubernetes.Interface, string, error) { return term.client, "o-color", nil }
	term.must(1, "destroy", "tc/prod")
	term.says(term.err, "namespace o-color does not exist")
}

func TestMissingServiceAccount(t *testing.T) {
	term := setUp(t)
	term.must(1, term.args("apply", "--service-account", "typo")...)
	if term.says(term.err, "no ServiceAccount typo", "deploy/rbac.yaml"); len(term.jobs()) > 0 || strings.Contains(term.err.String(), "Policy") {
		t.Errorf("%d Jobs, and\n%s", len(term.jobs()), term.err)
	}
}

func TestPlanJSONInTheFolder(t *testing.T) {
	term := setUp(t)
	term.must(0, term.args("plan", "--dry-run", "--plan-json", term.dir+"/plan.json")...)
	term.says(term.err, "the next launch uploads it")
}
