//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/gittest"
)

// The root in git decides what the files of the other Workspace hold.
const feedingRoot = `
variable "password" {}
resource "terraform_data" "it" {
  input = %q
  provisioner "local-exec" { command = "echo the password is ${var.password}" }
}
output "files" {
  value     = { a = "${terraform_data.it.output}-${var.password}" }
  sensitive = true
}
`

const feeding = `
apiVersion: example.captf.io/v1alpha1
kind: Workspace
metadata: {name: feeding}
spec:
  image: localhost/captf-opentofu:dev
  root: %s
  fetchEvery: 0s
  envSecret: login
  variablesFrom: [{name: password, secret: login}]
  outputsSecret: fed
  deletionPolicy: Keep
  serviceAccount: captf-runner
  pullSecrets: [login]
  providerCache: data
  resources: {requests: {cpu: 10m}, limits: {memory: 1Gi}}
  nodeSelector: {kubernetes.io/hostname: node0}
  tolerations: [{key: dedicated, operator: Exists}]
`

const fed = `
apiVersion: example.captf.io/v1alpha1
kind: Workspace
metadata: {name: files}
spec:
  image: localhost/captf-test-files:dev
  variablesFrom: [{name: files, secret: fed}]
  volumeClaim: data
  envSecret: login
`

const ordered = `
apiVersion: example.captf.io/v1alpha1
kind: Workspace
metadata: {name: source}
spec:
  image: localhost/misspelt:dev
  outputs: [greeting]
  outputsSecret: greeting
---
apiVersion: example.captf.io/v1alpha1
kind: Workspace
metadata: {name: reader}
spec:
  image: localhost/captf-example-bare-opentofu:dev
  variablesFrom: [{name: greeting, secret: greeting}]
  jobPatch: |
    spec: {template: {spec: {securityContext: {runAsUser: 1000680000, runAsGroup: null, fsGroup: 1000680000}}}}
`

// TestReadersAreDestroyedFirst corrects an image, and deletes a Workspace whose outputs another one reads.
// The reader runs with the IDs that OpenShift would give it.
func TestReadersAreDestroyedFirst(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t).named("source")
	reader := w.named("reader")
	kubectlIn(t, ordered, "-n", w.object.Namespace, "apply", "-f", "-")
	w.await("Ready", "is waiting: ")
	w.change(`{"image":"localhost/captf-example-bare-opentofu:dev"}`)
	w.await("Ready", "Applied")
	reader.await("Ready", "Applied")

	w.kubectl("delete", "workspace/source", "--wait=false")
	w.await("Ready", "Secret greeting: reader;")
	if jobs := w.kubectl("get", "jobs", "-o", "name"); strings.Contains(jobs, "-destroy-") {
		t.Fatalf("the destroy has not waited:\n%s", jobs)
	}
	w.kubectl("delete", "workspaces", "--all", "--timeout="+limit.String())
	if states := w.kubectl("get", "secrets", "-l", "tfstate=true", "-o", "name"); strings.Contains(states, "tfstate") {
		t.Errorf("states are left:\n%s", states)
	}
	log := w.kubectl("logs", "-l", "app=workspace-controller", "--tail=-1")
	ended, started := strings.LastIndex(log, "-reader-destroy-"), strings.Index(log, "-source-destroy-")
	if ended < 0 || started < ended {
		t.Errorf("the destroys were not in order:\n%s", log)
	}
	w.wantNoDenial()
}

// TestOneWorkspaceFeedsAnother follows a secret from git and a Secret into a file, and then deletes in
// every way. The judge is the folder with that file.
func TestOneWorkspaceFeedsAnother(t *testing.T) {
	t.Parallel()
	const password = "hunter2-hunter2"
	repos, host, user := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t)
	repos.Commit("infra", map[string]string{"main.tf": fmt.Sprintf(feedingRoot, "one")})
	ssh := repos.SSHOn(machineIP, host, user)
	w := newWorkspace(t)
	source := w.named("feeding")
	apply := func(manifest string) { kubectlIn(t, manifest, "-n", w.object.Namespace, "apply", "-f", "-") }
	w.kubectl("create", "secret", "generic", "login", "--from-literal=password="+password, "--from-literal=PROBE_LEDGER=/captf/data/ledger",
		"--from-literal="+gitsource.EnvSSHKey+"="+user.Private, "--from-literal="+gitsource.EnvKnownHosts+"="+host.KnownAs(ssh))

	t.Log("wait for the Secret")
	apply(fed)
	w.await("Ready", "Secret fed does not exist yet")
	apply(fmt.Sprintf(feeding, "git::ssh://git@"+ssh+"/infra?ref=main"))
	w.await("Ready", "Applied")
	w.holds(map[string]string{"a": "one-" + password})
	if shown := w.kubectl("get", "workspaces,jobs,events", "-o", "yaml") + w.kubectl("logs", "-l", "captf.io/op", "--tail=-1"); strings.Contains(shown, password) ||
		!strings.Contains(shown, "the password is (sensitive)") || !strings.Contains(shown, "key: dedicated") || !strings.Contains(shown, "memory: 1Gi") {
		t.Errorf("the password shows, or a setting of the pod does not:\n%s", shown)
	}

	t.Log("a new commit")
	commit := repos.Commit("infra", map[string]string{"main.tf": fmt.Sprintf(feedingRoot, "two")})
	source.change(`{"fetchEvery":"5s"}`)
	source.await("Fetched", commit)
	source.change(`{"fetchEvery":"1h"}`)
	poll(t, "the second apply of the file", func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		return strings.Count(w.kubectl("get", "jobs", "-o", "name"), "-files-apply-") == 2, nil
	})
	w.await("Ready", "Applied")
	w.holds(map[string]string{"a": "two-" + password})

	t.Log("orphan while no controller runs, and take over")
	w.kubectl("scale", "deployment/workspace-controller", "--replicas=0")
	w.kubectl("delete", "pod", "-l", "app=workspace-controller")
	w.kubectl("delete", "workspace/files", "--cascade=orphan", "--wait=false")
	poll(t, "the collector to finish", func(context.Context) (bool, error) {
		return !strings.Contains(w.get("{.metadata.finalizers}"), "orphan"), nil
	})
	w.kubectl("scale", "deployment/workspace-controller", "--replicas=1")
	w.kubectl("wait", "workspace/files", "--for=delete", "--timeout="+limit.String())
	apply(fed + "  deletionPolicy: Review\n")
	w.await("Ready", "Applied")
	w.holds(map[string]string{"a": "two-" + password})
	if log := w.ledger(t); len(log) != 2 {
		t.Errorf("the file was not made once and changed once: %q", log)
	}

	t.Log("keep one, and destroy the other after an approval")
	w.kubectl("delete", "workspace/feeding", "--cascade=foreground", "--timeout="+limit.String())
	w.kubectl("delete", "workspace/files", "--wait=false")
	w.await("Ready", "waits for approval")
	w.holds(map[string]string{"a": "two-" + password})
	w.change(`{"approvedPlan":"` + w.get("{.status.plan}") + `"}`)
	w.kubectl("wait", "workspace/files", "--for=delete", "--timeout="+limit.String())
	w.holds(nil)
	if states := w.kubectl("get", "secrets", "-l", "tfstate=true", "--show-labels", "--no-headers"); strings.Count(states, "tfstate-default") != 1 || !strings.Contains(states, "feeding") {
		t.Errorf("want only the kept state:\n%s", states)
	}
	w.wantNoDenial()
}
