package runner

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func kubernetesBlock(setting string) string {
	return "terraform {\n  backend \"kubernetes\" { " + setting + " }\n}\n"
}

// newStackDryRun has the real settings of --stack, with which it must make no request.
func newStackDryRun(t *testing.T) *podRun {
	r := newPodRun(t)
	r.options.Stack = "prod"
	r.options.BackendConfig = nil
	r.options.DryRun = true
	return r
}

func TestStackStandsForTheSettingsOfALaunch(t *testing.T) {
	r := newStackDryRun(t)
	r.options.BackendConfig = []string{"namespace=ns"}
	r.write("src/main.tf", kubernetesBlock("in_cluster_config = true"))
	want, _ := naming.BackendConfig(naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "prod", Cluster: "prod"})
	if diff := cmp.Diff(want, r.ends(result.ExitDone).steps.Args.BackendConfig); diff != "" {
		t.Errorf("settings (-launch +runner):\n%s", diff)
	}
}

// Even a root without providers can have a provisioner that has used a generated value.
func TestStackMakesCheckpointsAsALaunchDoes(t *testing.T) {
	for turnedOff, want := range map[bool]recorder.Checkpoints{false: recorder.CheckpointsAlways, true: recorder.CheckpointsNever} {
		r := newStackDryRun(t)
		r.options.NoCheckpoint = turnedOff
		if got := r.ends(result.ExitDone).request.Checkpoints; got != want {
			t.Errorf("with NoCheckpoint %t, the checkpoints are %d, want %d", turnedOff, got, want)
		}
	}
}

func TestStackRefusesWhatContradictsIt(t *testing.T) {
	flag := func(setting string) func(*podRun) {
		return func(r *podRun) { r.options.BackendConfig = []string{setting} }
	}
	block := func(setting string) func(*podRun) {
		return func(r *podRun) { r.write("src/main.tf", kubernetesBlock(setting)) }
	}
	for says, change := range map[string]func(*podRun){
		"secret_suffix contradicts":          flag("secret_suffix=prod"),
		"namespace contradicts":              flag(" namespace=other"),
		"labels contradicts":                 flag("labels={}"),
		"in_cluster_config contradicts":      flag("in_cluster_config=false"),
		"config_path contradicts":            flag("config_path=kubeconfig"),
		"secret_suffix in the backend block": block(`secret_suffix = "old"`),
		"namespace in the backend block":     block("namespace = var.namespace"),
		`declares backend "s3"`:              func(r *podRun) { r.write("src/main.tf", "terraform {\n  backend \"s3\" {}\n}\n") },
		"KUBE_NAMESPACE contradicts":         func(r *podRun) { r.environ = []string{"KUBE_NAMESPACE=other"} },
		"--backend http contradicts":         func(r *podRun) { r.options.Backend = "http" },
		"not a DNS subdomain":                func(r *podRun) { r.options.Stack = "Prod" },
		"--stack works in a pod":             func(r *podRun) { r.process.Account = r.dir },
		"leave out --stack":                  func(r *podRun) { r.options.Local, r.options.Root = true, "" },
	} {
		t.Run(says, func(t *testing.T) {
			r := newStackDryRun(t)
			change(r)
			r.ends(result.ExitUsage, says)
		})
	}
}

func newStackRun(t *testing.T) *podRun {
	r := newPodRun(t)
	r.stack, _ = backend.NewStack("prod", "ns")
	return r
}

func TestStackStartsNoStateBesideANamesake(t *testing.T) {
	const resource = `{"mode": "managed", "type": "terraform_data", "name": "a", "instances": [{"attributes": {"id": "1"}}]}`
	for suffix, owner := range map[string]string{"prod": "", "0123-m": "prod"} {
		r := newStackRun(t)
		r.state("staging", "staging", resource)
		r.ends(reachedInit)
		r.state(suffix, owner, resource)
		r.ends(result.ExitUsage, "--backend-config=secret_suffix="+suffix)
		r.state("s", "prod", "")
		r.ends(result.ExitUsage, "would start a new state")
		r.state("s", "prod", resource)
		r.ends(reachedInit)
	}
}

func TestStackOnlyReadsWhatALauncherLooksAfter(t *testing.T) {
	for _, secret := range []string{"captf-applied-s", "captf-unfinished-s", "captf-targeted-s", "captf-require-approval-s"} {
		r := newStackRun(t)
		r.Put("secrets", launchedRoot(secret))
		for _, op := range []naming.Op{naming.Apply, naming.Destroy, naming.Refresh, naming.Recover} {
			r.options.Op = op
			r.ends(result.ExitUsage, "only plan and drift", "--backend-config=secret_suffix="+naming.Suffix(r.stack.Object))
		}
		r.options.PlanKeyFile = r.process.Account + "/token"
		for _, op := range []naming.Op{naming.Plan, naming.Drift} {
			r.options.Op = op
			r.ends(reachedInit)
		}
	}
}

func TestStackIsCheckedAgainAfterAWait(t *testing.T) {
	r := newStackRun(t)
	r.turnOf("old")
	r.pod("old", lock.PodRunning, oneRunner)
	r.At(2, "GET pods/old", func() {
		r.pod("old", lock.PodSucceeded, oneRunner)
		r.Put("secrets", fakeapi.Object{Name: "captf-require-approval-s"})
	})
	r.ends(result.ExitUsage, "requires an approval")
	r.wantRecord("", "")
}

func TestStackThatCannotBeCheckedIsNotRun(t *testing.T) {
	for request, says := range map[string]string{"GET secrets": "list the states", "GET secrets/captf-require-approval-s": "captf-require-approval-s"} {
		r := newStackRun(t)
		r.Fail(request, http.StatusInternalServerError)
		r.ends(result.ExitRetry, says)
	}
}

// The name may be mistyped.
func TestStackWithoutAStateSaysSo(t *testing.T) {
	r := newStackRun(t)
	r.ends(reachedInit)
	r.state("s", "prod", "")
	r.ends(reachedInit)
	if strings.Count(r.log.String(), "no state yet") != 1 {
		t.Errorf("want a warning from the first run only:\n%s", &r.log)
	}
}

func TestStackWithItsOwnBackendMayHaveAState(t *testing.T) {
	r := newStackRun(t)
	r.keepOwnBackend()
	r.ends(reachedInit)
	if strings.Contains(r.log.String(), "no state yet") {
		t.Errorf("the run has not looked into the bucket:\n%s", &r.log)
	}
}

func TestProviderMayGetAKubeconfigThatTheBackendDoesNotRead(t *testing.T) {
	for variable, passes := range map[string]bool{"KUBE_CONFIG_PATH": true, "KUBE_CONFIG_PATHS": true, "KUBE_CTX_CLUSTER": true, "KUBE_HOST": false, "KUBE_TOKEN": false} {
		r := newStackDryRun(t)
		r.environ = []string{variable + "=other"}
		r.options.PassEnv = []string{"*"}
		if got := r.ends(result.ExitDone).steps.Getenv(variable); (got == "other") != passes {
			t.Errorf("the runtime gets %s=%s", variable, got)
		}
		r.options.PassEnv = []string{variable}
		if passes {
			r.ends(result.ExitDone)
			r.options.Stack, r.options.BackendConfig = "", []string{"secret_suffix=s", "in_cluster_config=false"}
		}
		r.ends(result.ExitUsage, "would redirect the backend")
	}
}
