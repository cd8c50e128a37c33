package runner

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

func launchedRoot(name string) fakeapi.Object {
	return fakeapi.Object{Name: name, Annotations: map[string]string{rootslot.Annotation: `{"byHand":true}`}}
}

func (r stackRun) stateKey() string { return "secrets/" + naming.StateSecret(r.suffix, 0) }

func TestLostStateIsNotMadeAgain(t *testing.T) {
	r := newRecordedRun(t)
	r.state(r.suffix, "prod", resourceInState)
	r.ends(reachedInit)
	empty := r.Objects[r.stateKey()]
	delete(r.Objects, r.stateKey())
	r.ends(result.ExitPerson, "captf state forget prod -n ns", "restores it")

	empty.Data = map[string][]byte{state.DataKey: tfstate.Compress([]byte(`{"version": 4, "serial": 1, "lineage": "of-a-plan"}`))}
	r.Put("secrets", empty)
	r.ends(result.ExitPerson, "captf state forget prod -n ns", "of-a-plan")
	if runs := r.history().Runs; len(runs) != 3 || runs[2].Outcome != "Failed" || !runs[2].Untouched {
		t.Errorf("the history lacks the refused runs: %+v", runs)
	}

	marks := r.Objects["secrets/"+naming.BackupSecret(r.suffix, 1, 0)].Annotations
	marks[copies.Forgotten], marks[copies.ForgottenAt] = "true", "2026-01-02T03:04:05Z"
	r.ends(reachedInit)
	if !strings.Contains(r.log.String(), "was forgotten at 2026-01-02") {
		t.Errorf("the log does not say that the name was forgotten:\n%s", &r.log)
	}
}

func TestStateOfAnEarlyReaderIsClaimedOnlyAfterTheChecks(t *testing.T) {
	for _, tt := range []struct {
		name, content           string
		wasApplied, hasNamesake bool
		code                    int
		says                    []string
	}{
		{name: "empty", content: `"serial": 1`, code: reachedInit},
		{name: "lost", content: `"serial": 1`, wasApplied: true, code: result.ExitPerson, says: []string{"restores it"}},
		{name: "a namesake", content: `"serial": 1`, hasNamesake: true, code: result.ExitUsage, says: []string{"the same name"}},
		{name: "with a resource", content: `"serial": 1, "resources": [` + resourceInState + `]`, code: reachedInit},
		{name: "written since", content: `"serial": 2`, code: reachedInit},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newRecordedRun(t)
			r.state(r.suffix, "prod", resourceInState)
			if tt.wasApplied {
				r.ends(reachedInit)
			}
			if tt.hasNamesake {
				r.state("other", "prod", resourceInState)
			}
			left := r.Objects[r.stateKey()]
			left.Labels = naming.BackendSelector(r.suffix, nil)
			left.Data = map[string][]byte{state.DataKey: tfstate.Compress([]byte(`{"version": 4, "lineage": "of-a-reader", ` + tt.content + `}`))}
			r.Put("secrets", left)
			r.ends(tt.code, tt.says...)
			if labels := r.Objects[r.stateKey()].Labels; (labels[naming.LabelOwnerName] != "") != (tt.name == "empty") {
				t.Errorf("the state has the labels %v", labels)
			}
		})
	}
}

func TestDestroyLeavesTheObjectsOfARenamedStack(t *testing.T) {
	r := newRecordedRun(t)
	r.options.Op = naming.Destroy
	r.state(r.suffix, "prod", resourceInState)
	r.state("new", "new", strings.Replace(resourceInState, `"1"`, `"2"`, 1))
	r.Objects["secrets/"+naming.StateSecret("new", 0)].Labels[naming.LabelManaged] = "true"
	r.ends(reachedInit)
	r.state("new", "new", resourceInState)
	r.Objects["secrets/"+naming.StateSecret("new", 0)].Labels[naming.LabelManaged] = "true"
	r.ends(result.ExitPerson, "both manage terraform_data.a")
	r.options.ExpectPlan = "p3:" + strings.Repeat("1", 64)
	r.ends(reachedInit)
}

func TestStackOnlyReadsTheStateOfAController(t *testing.T) {
	r := newRecordedRun(t)
	r.state(r.suffix, "prod", resourceInState)
	owned := r.Objects[r.stateKey()]
	owned.OwnerReferences = []metav1.OwnerReference{{Kind: "TerraformCluster", Name: "prod"}}
	r.Put("secrets", owned)
	r.ends(result.ExitUsage, "belongs to TerraformCluster prod")
	r.options.Op = naming.Drift
	r.ends(reachedInit)
}

func TestDriftCheckSavesNothingInTheStateOfAController(t *testing.T) {
	// A plan that cannot be read, and that changes an output, is followed by a refresh.
	const refreshFails = `plan) echo '{"type": "outputs", "outputs": {"a": {"action": "update"}}}' ;; state) exit ;; apply) exit 1 ;;`
	r := newRecordedRun(t)
	r.options.Op = naming.Drift
	r.state(r.suffix, "prod", resourceInState)
	r.Put("secrets", launchedRoot(naming.AppliedSecret(r.suffix)))
	r.scripted(result.ExitFailed, refreshFails)

	owned := r.Objects[r.stateKey()]
	owned.OwnerReferences = []metav1.OwnerReference{{Kind: "TerraformCluster", Name: "prod"}}
	r.Put("secrets", owned)
	r.scripted(result.ExitDone, refreshFails)

	r.Fail("GET leases/"+naming.RunLease(r.suffix), http.StatusInternalServerError)
	r.scripted(result.ExitRetry, refreshFails)
}

// passesInit gives the run a runtime whose apply fails, and returns a function that says whether that apply was started.
func (r stackRun) passesInit() (applied func() bool) {
	r.write("runtime", `case $1 in
version) echo '{"terraform_version": "1.9.1"}' ;;
apply) : >"$0.applied"; exit 1 ;;
esac`)
	path := filepath.Join(r.dir, "runtime")
	r.options.Bin = []string{"sh", path}
	return func() bool { return os.Remove(path+".applied") == nil }
}

func TestLaunchersFirstApplyStopsARunThatHasPassedItsChecks(t *testing.T) {
	// The second look comes before the recovery, which is all that a refresh has. The third comes before the changes.
	for look, op := range map[int]naming.Op{2: naming.Refresh, 3: naming.Apply} {
		r := newRecordedRun(t)
		applied := r.passesInit()
		r.options.Op = op
		held := naming.RunLease(r.suffix)
		r.At(look, "GET leases/"+held, func() { r.lease(held, "first", map[string]string{lease.AnnotationOp: "apply"}) })
		s := r.newSetup(Host{})
		res, err := s.run(t.Context())
		s.close()
		if res.ExitCode() != result.ExitUsage || len(res.Steps) == 0 || applied() {
			t.Errorf("%s: exit %d after the steps %v: %v", op, res.ExitCode(), res.Steps, err)
		}
		r.ends(result.ExitUsage, "job first")
	}
}

func TestPlainJobDeletesTheRootOfALaunchOnItsStack(t *testing.T) {
	r := newRecordedRun(t)
	applied := r.passesInit()
	r.record(history.Run{UID: "earlier", Op: naming.Apply, Outcome: "Succeeded", Plain: &history.Plain{}})
	root := naming.AppliedSecret(r.suffix)
	r.Put("secrets", launchedRoot(root))
	r.Put("secrets", launchedRoot(naming.Part(root, 1)))
	r.At(1, "DELETE secrets/"+root, func() {
		if applied() {
			t.Error("the root is deleted only after the apply")
		}
	})
	r.ends(reachedInit)
	_, hasFirst := r.Objects["secrets/"+root]
	_, hasSecond := r.Objects["secrets/"+naming.Part(root, 1)]
	if hasFirst || hasSecond || !applied() {
		t.Errorf("the Secrets of the root exist: %t and %t, or there was no apply", hasFirst, hasSecond)
	}
}

func TestRunThatEndsBeforeItsApplyLeavesTheRootOfALaunch(t *testing.T) {
	r := newRecordedRun(t)
	r.record(history.Run{UID: "earlier", Op: naming.Apply, Outcome: "Succeeded", Plain: &history.Plain{}})
	root := naming.AppliedSecret(r.suffix)
	r.Put("secrets", launchedRoot(root))
	r.options.ExpectPlan = "p3:" + strings.Repeat("1", 64)
	_, message := r.scripted(result.ExitFailed, "plan) exit 1 ;;")
	if _, exists := r.Objects["secrets/"+root]; !exists || !strings.Contains(message, "plan") {
		t.Errorf("the root exists: %t, after the error %s", exists, message)
	}
}
