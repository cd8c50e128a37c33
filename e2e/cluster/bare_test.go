//go:build e2e

package cluster

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// waitingRoot waits in the middle of its apply, until the test creates a file in the pod.
const waitingRoot = `
resource "terraform_data" "first" {}
resource "terraform_data" "second" {
  input = terraform_data.first.id
  provisioner "local-exec" { command = "cd /captf/work; : >waiting; until [ -e open ]; do sleep 0.2; done" }
}
output "first" { value = terraform_data.second.output }
`

// onCall is a person who has only the Job of backend-flags.yaml, and what captf prints.
type onCall struct {
	*subject
	t    *testing.T
	home string
	job  *batchv1.Job
}

// newOnCall starts that Job as it is, and returns once its apply waits.
func newOnCall(t *testing.T) onCall {
	o := onCall{newSubject(t, "opentofu"), t, t.TempDir(), exampleJob(t, "backend-flags")}
	for name, path := range map[string]string{"captf": tools.Build(t, "./cmd/captf"), "kubectl": tools.Bin(t, "kubectl"), "tofu": tools.Bin(t, "tofu")} {
		if err := os.Symlink(path, filepath.Join(o.home, name)); err != nil {
			t.Fatal(err)
		}
	}
	o.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+waitingRoot)
	o.start(t, o.job)
	o.inPod("test", "-e", "/captf/work/waiting")
	return o
}

// inPod repeats a command in the Job's pod until it succeeds.
func (o onCall) inPod(command ...string) {
	pod := o.pod(o.t, o.job)
	poll(o.t, "the provisioner", func(context.Context) (bool, error) {
		_, err := tryKubectl(o.t, append([]string{"-n", o.object.Namespace, "exec", pod, "-c", "runner", "--"}, command...)...)
		return err == nil, nil
	})
}

func (o onCall) types(line string, code int) string {
	o.t.Helper()
	cmd := exec.Command("bash", "-o", "pipefail", "-c", strings.ReplaceAll(line, "NAMESPACE", o.object.Namespace))
	cmd.Dir, cmd.Env = o.home, []string{"PATH=" + o.home + ":" + os.Getenv("PATH"), "HOME=" + o.home, "KUBECONFIG=" + kubeconfig(o.t)}
	out, err := cmd.CombinedOutput()
	o.t.Logf("$ %s\n%s", line, out)
	if cmd.ProcessState.ExitCode() != code {
		o.t.Fatalf("%v, want exit %d\n%s", err, code, o.logs(o.t))
	}
	return string(out)
}

// follows runs the command with these words that a text has in backquotes.
func (o onCall) follows(text, words string, code int) string {
	o.t.Helper()
	found := regexp.MustCompile("`([^` ]+ " + words + " [^`]*)`").FindStringSubmatch(text)
	if found == nil {
		o.t.Fatalf("no command %s in:\n%s", words, text)
	}
	return o.types(found[1], code)
}

// asks returns what captf status advises.
func (o onCall) asks() string { return o.types("captf status -n NAMESPACE", 0) }

// again returns the next Job, with the variable that lock show names, if any.
func (o onCall) again(lockShown string) onCall {
	o.job = exampleJob(o.t, "backend-flags")
	o.job.Name += "-again"
	if found := regexp.MustCompile(`(CAPTF_\w+)=([\w-]+)`).FindStringSubmatch(lockShown); found != nil {
		runner := &o.job.Spec.Template.Spec.Containers[0]
		runner.Env[slices.IndexFunc(runner.Env, func(v corev1.EnvVar) bool { return v.Name == found[1] })].Value = found[2]
	}
	o.start(o.t, o.job)
	return o
}

func (o onCall) wantFinished(added int) {
	o.t.Helper()
	if e := o.succeeds(o.t, o.job); e.result.Changes.Add != added {
		o.t.Errorf("want %d resources added: %s", added, e)
	}
	wantSaid(o.t, o.types("captf lock show --suffix by-hand -n NAMESPACE", 0), "Free")
	wantSaid(o.t, o.types("captf output --suffix by-hand -n NAMESPACE", 0), "first = ")
	wantSaid(o.t, o.types("captf state rescue --suffix by-hand -n NAMESPACE", 0), "No rescue sets")
}

func TestBareStateIsFinishedAfterAKill(t *testing.T) {
	t.Parallel()
	o := newOnCall(t)
	healthy := o.follows(o.asks(), "lock show", 0) + o.follows(o.asks(), "state rescue", 0) + o.types("captf lock release --suffix by-hand -n NAMESPACE", 1) +
		o.types("captf state ls -n NAMESPACE && captf state show --suffix by-hand -n NAMESPACE", 0) + o.asks()
	if !strings.Contains(healthy, "wait for the pod") || regexp.MustCompile(`captf lock release -|--foreign|FORCE_UNLOCK`).MatchString(healthy) {
		t.Errorf("want the advice to wait, and no release:\n%s", healthy)
	}
	killRunner(t, o.pod(t, o.job))
	o.end(t, o.job)
	o = o.again(o.follows(o.asks(), "lock show", 0))
	o.inPod("touch", "/captf/work/open")
	o.wantFinished(2) // the provider keeps both only in the state
	o.becomesAStack()
}

// becomesAStack takes the steps of docs/job.md.
func (o onCall) becomesAStack() {
	o.kubectl(o.t, "delete", "jobs", "--all")
	wantSaid(o.t, o.types("captf state recover --suffix by-hand -n NAMESPACE", 0), "names no resource")
	o.types("captf state pull --suffix by-hand -n NAMESPACE | captf state push demo - -n NAMESPACE", 0)
	cron := &batchv1.CronJob{}
	readExample(o.t, "drift-cronjob", cron)
	o.apply(o.t, cron)
	o.succeeds(o.t, o.nightly(o.t))
	o.kubectl(o.t, "delete", "secret", "tfstate-default-by-hand")
	if said := o.types("captf status -n NAMESPACE && captf doctor demo -n NAMESPACE", 0); strings.Contains(said, "by-hand -n") {
		o.t.Errorf("the old state is still named:\n%s", said)
	}
}

// failsToSave lets the apply end while its Job may update only these Secrets.
func (o onCall) failsToSave(secrets string) {
	o.kubectl(o.t, "patch", "role", "captf-runner", "--type=json", `--patch=[{"op": "replace", "path": "/rules/0/verbs", "value": ["get", "list", "create", "delete"]},
		{"op": "add", "path": "/rules/-", "value": {"apiGroups": [""], "resources": ["secrets"], "verbs": ["update"], "resourceNames": ["`+secrets+`"]}}]`)
	o.inPod("touch", "/captf/work/open")
	o.fails(o.t, o.job, result.ExitPerson, "captf-rescue-by-hand")
	o.kubectl(o.t, "apply", "-f", deploy(o.t, "rbac.yaml"))
}

func TestBareStateThatCouldNotBeSaved(t *testing.T) {
	t.Parallel()
	t.Run("the journal knows", func(t *testing.T) {
		t.Parallel()
		o := newOnCall(t)
		o.failsToSave("captf-journal-by-hand")
		advice := o.follows(o.asks(), "state rescue", 0)
		wantSaid(t, advice, "The next Job pushes")
		o.again(o.follows(advice, "lock show", 0)).wantFinished(0)
	})
	t.Run("the journal could not be saved either", func(t *testing.T) {
		t.Parallel()
		o := newOnCall(t)
		o.failsToSave("none")
		advice := o.follows(o.asks(), "state rescue", 0)
		wantSaid(t, o.follows(advice, "state diff", 0), "terraform_data.second")
		filetest.Put(t, o.home+"/main.tf", `terraform {
  backend "kubernetes" {
    secret_suffix = "by-hand"
    labels        = { team = "platform" }
  }
}`)
		o.types(`tofu init -backend-config=namespace=NAMESPACE -backend-config=config_path="$KUBECONFIG"`, 0)
		o.follows(advice, "state pull", 0)
		for _, address := range regexp.MustCompile(`terraform_data\.\w+`).FindAllString(o.follows(advice, "state recover", 0), -1) {
			o.types("captf state recover --suffix by-hand -n NAMESPACE --dismiss "+address, 0)
		}
		o.follows(advice, "delete secret", 0)
		o.again(o.follows(o.asks(), "lock show", 0)).wantFinished(0)
	})
}
