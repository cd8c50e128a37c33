//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// gatedChart makes an upgrade wait for a claim, whose volume the test creates.
const gatedChart = `
{{- if .Release.IsUpgrade }}
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: gate}, spec: {
  accessModes: [ReadWriteOnce], storageClassName: "", volumeName: "{{ .Release.Namespace }}-gate", resources: {requests: {storage: 1Gi}}}}
{{- end }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {day: "{{ .Values.day }}"}}
`

const gateVolume = `{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s}, spec: {
  accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: %q}}}`

const releaseRoot = `
variable "namespace" {}
variable "day" { default = 1 }

resource "helm_release" "shop" {
  name      = "shop"
  namespace = var.namespace
  chart     = "./shop.tgz"
  values    = [yamlencode({ day = var.day })]
}
resource "terraform_data" "dependent" {
  input      = var.day
  depends_on = [helm_release.shop]
}
output "day" { value = "day ${terraform_data.dependent.output}" }
`

// upgrade is the example Job, which waits in the upgrade of a Helm release.
type upgrade struct {
	*subject
	job *batchv1.Job
}

// startUpgrade installs the release, and returns once its second revision is pending. Besides the shipped Role, the
// Jobs may only manage the chart's objects.
func startUpgrade(t *testing.T, changes ...func(*batchv1.JobSpec)) upgrade {
	s := newSubject(t, "opentofu")
	dir := filetest.Tree(t, map[string]string{"shop/Chart.yaml": "apiVersion: v2\nname: shop\nversion: 1.0.0\n", "shop/templates/all.yaml": gatedChart})
	chart := filepath.Join(dir, "shop.tgz") // a ConfigMap has no folders
	if out, err := exec.Command("tar", "-czf", chart, "-C", dir, "shop").CombinedOutput(); err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
	url, ca := serveToPods(t, serveMirror(t, tools.Released(t, "clouds"), "helm"))
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+releaseRoot, "--from-literal=terraform.tfvars=namespace="+strconv.Quote(s.object.Namespace),
		"--from-file="+chart, "--from-literal=ca="+ca, "--from-literal=cli.tfrc="+mirrortest.Config(url))
	s.kubectl(t, "create", "role", "chart", "--resource=configmaps,persistentvolumeclaims", "--verb=get,create,patch,delete")
	s.kubectl(t, "create", "rolebinding", "chart", "--role=chart", "--serviceaccount="+s.object.Namespace+":captf-runner")
	s.succeeds(t, s.applyExample(t, "install", fromMirror))

	secondDay := func(job *batchv1.JobSpec) {
		runner := &job.Template.Spec.Containers[0]
		runner.Env = append(runner.Env, corev1.EnvVar{Name: "TF_VAR_day", Value: "2"})
	}
	u := upgrade{s, s.applyExample(t, "upgrade", append(changes, fromMirror, secondDay)...)}
	u.awaitRevisions(t, "deployed pending-upgrade")
	return u
}

// revisions returns the statuses of the release's revisions, the oldest first.
func (u upgrade) revisions(t *testing.T) string {
	return u.kubectl(t, "get", "secrets", "-l", "owner=helm", "-o", "jsonpath={.items[*].metadata.labels.status}")
}

func (u upgrade) awaitRevisions(t *testing.T, want string) {
	t.Helper()
	poll(t, "the revisions "+want, func(context.Context) (bool, error) { return u.revisions(t) == want, nil })
}

// finish lets the upgrade end, and checks that the Job leaves what an undisturbed one would.
func (u upgrade) finish(t *testing.T, revisions string) ending {
	t.Helper()
	volume := u.object.Namespace + "-gate"
	kubectlIn(t, fmt.Sprintf("---\n"+gateVolume, volume, u.data), "create", "-f", "-")
	t.Cleanup(func() { tryKubectl(t, "delete", "persistentvolume", volume, "--wait=false") })
	e := u.succeeds(t, u.job)
	if got := u.revisions(t); got != revisions {
		t.Errorf("the revisions are %q, want %q\n%s", got, revisions, u.logs(t))
	}
	if day := u.kubectl(t, "get", "configmap", "shop", "-o", "jsonpath={.data.day}"); day != "2" {
		t.Errorf("the release has the values of day %s", day)
	}
	u.captfSays(t, "output demo", "day 2")
	u.captfSays(t, "lock show demo", "Free")
	return e
}

func TestPlainJobFinishesAKilledHelmUpgrade(t *testing.T) {
	t.Parallel()
	u := startUpgrade(t)
	killRunner(t, u.pod(t, u.job))
	u.awaitRevisions(t, "deployed failed pending-upgrade")
	wantReleased(t, u.finish(t, "superseded failed deployed"))
}

func TestPlainJobFinishesAnEvictedHelmUpgrade(t *testing.T) {
	t.Parallel()
	t.Run("within the notice", func(t *testing.T) {
		t.Parallel()
		u := startUpgrade(t)
		first := u.evictPod(t, u.job)
		poll(t, "the stop", func(context.Context) (bool, error) {
			return strings.Contains(u.kubectl(t, "logs", first), "Interrupt received"), nil
		})
		u.finish(t, "superseded deployed")
		if end := terminated(u.pods.all()[first]); end == nil || end.ExitCode != result.ExitRetry {
			t.Errorf("the evicted runner has not ended by itself: %+v", end)
		}
	})
	t.Run("beyond the notice", func(t *testing.T) {
		t.Parallel()
		u := startUpgrade(t, defaultGrace)
		u.evictPod(t, u.job)
		u.awaitRevisions(t, "deployed failed pending-upgrade")
		u.finish(t, "superseded failed deployed")
	})
}
