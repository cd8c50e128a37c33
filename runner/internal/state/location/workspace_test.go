package location

import (
	"net/http"
	"testing"

	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/naming"
)

func TestSelectedWorkspaceWithAStateIsNotPassedOver(t *testing.T) {
	inSecrets := func(r *run) {
		r.putState("tfstate-prod-s", stateText(resource))
		r.Objects["secrets/tfstate-prod-s"].Labels["tfstateWorkspace"] = "prod"
	}
	inS3 := func(r *run) {
		r.run.BackendConfig, r.block, r.cases = nil, s3Block, `workspace) printf '* default\n  prod\n' ;;`
	}
	inFiles := func(r *run) {
		r.run.BackendConfig, r.block = nil, "terraform {\n backend \"local\" { path = \""+r.top+"/state\" }\n}"
		r.write("src/terraform.tfstate.d/prod/terraform.tfstate", stateText(resource))
	}
	for _, prepare := range []func(*run){inSecrets, inS3, inFiles} {
		for name, row := range map[string]struct {
			selects func(*run)
			refused bool
		}{
			"by the variable": {func(r *run) { r.from.Environ = []string{"TF_WORKSPACE=prod"} }, true},
			"by a file":       {func(r *run) { r.write("src/.terraform/environment", "prod") }, true},
			"without a state": {func(r *run) { r.write("src/.terraform/environment", "pro") }, false},
			"overruled":       {func(r *run) { r.write("src/.terraform/environment", "prod"); r.from.Workspace = "default" }, false},
			"none":            {func(*run) {}, false},
		} {
			r := newRun(t)
			prepare(r)
			row.selects(r)
			if err := r.init(); row.refused {
				wantRefusal(t, err, `selects the workspace "prod"`)
			} else if err != nil {
				t.Errorf("%s, on the %s: %v", name, r.Settings, err)
			}
		}
	}
}

func TestWorkspaceThatCannotBeLookedForStopsTheRun(t *testing.T) {
	inSecrets, inS3 := newRun(t), newRun(t)
	inSecrets.Fail("GET secrets/tfstate-prod-s", http.StatusForbidden)
	inS3.run.BackendConfig, inS3.block, inS3.cases = nil, s3Block, "workspace) exit 1 ;;"
	for _, r := range []*run{inSecrets, inS3} {
		r.from.Environ = []string{"TF_WORKSPACE=prod"}
		if r.init() == nil {
			t.Errorf("the run goes on, on the %s", r.Settings)
		}
	}
}

func TestRootThatWasInitialisedForAnotherStateIsRefused(t *testing.T) {
	r := newRun(t)
	r.run.BackendConfig, r.block = nil, s3Block
	r.write("src/.terraform/terraform.tfstate", `{"backend": {"type": "s3", "config": {"key": "other"}}}`)
	wantRefusal(t, r.prepare(), "initialised with another key")
}

func TestApplyReplacesNothingThatIsNamedAfterTheSelectedWorkspace(t *testing.T) {
	const named = "locals { a = terraform.workspace }"
	for _, row := range []struct {
		root, workspace string
		op              naming.Op
		want            bool
	}{{named, "prod", naming.Apply, true}, {named, "", naming.Apply, false}, {"", "prod", naming.Apply, false}, {named, "prod", naming.Destroy, false}} {
		r := newRun(t)
		r.block, r.run.Op, r.from.Environ = row.root, row.op, []string{"TF_WORKSPACE=" + row.workspace}
		must(t, r.prepare())
		if r.GuardWorkspaceName(r.op); (r.op.Found.WhyGuarded != "") != row.want {
			t.Errorf("%+v", row)
		}
	}
}

func TestMissingWorkspaceIsNotReplacedByDefault(t *testing.T) {
	for _, cases := range []string{
		`init) printf default >"$TF_DATA_DIR/environment" ;;`,
		`init) echo 'Error: Currently selected workspace "prod" does not exist' >&2; exit 1 ;;`,
	} {
		server := fakeapi.New(t)
		start := func(cases string) error {
			r := ownRun(t, server, naming.Apply)
			r.from.Workspace, r.cases = "prod", cases
			return r.operate()
		}
		wantRefusal(t, start(cases), "workspace new prod")
		must(t, start("")) // it leaves the pointer that an earlier release left
		wantRefusal(t, start(cases), "do not create the workspace")
	}
}
