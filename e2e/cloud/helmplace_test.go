//go:build matrix

package cloud

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// waitingChart may have a Deployment, which no controller makes ready.
const waitingChart = `
{{- if .Values.waits }}
{apiVersion: apps/v1, kind: Deployment, metadata: {name: "{{ .Release.Name }}"},
  spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}}}
{{- end }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}"}}`

// newReleases installs these releases, and nothing else. With the variable waits, an install waits for ever.
func newReleases(t *testing.T, runtime string, releases ...string) *helmSite {
	s := &helmSite{site: newState(t, runtime, ""), releases: releases}
	s.namespace = s.kube.Object.Namespace
	access := s.kube.Server.Kubeconfig(t, s.namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
	s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
	s.Write(t, "chart/templates/all.yaml", waitingChart)
	s.Write(t, "main.tf", fmt.Sprintf(`
variable "waits" { default = false }
variable "timeout" { default = 600 }
provider "helm" { kubernetes = { config_path = %q } }
resource "helm_release" "a" {
  for_each  = toset(split(" ", %q))
  name      = each.key
  namespace = %q
  chart     = "./chart"
  timeout   = var.timeout
  values    = ["waits: ${var.waits}"]
}`, access, strings.Join(releases, " "), s.namespace))
	s.Must(t, 0, "apply")
	return s
}

// reinstall makes a release look like one of the same name that somebody else has installed.
func (s *helmSite) reinstall(t *testing.T, release string) {
	s.forge(t, release+".v1", `"first_deployed":"\d{4}`, `"first_deployed":"2001`)
}

func TestDestroyLeavesTheReleasesOfAnotherCluster(t *testing.T) {
	s := newReleases(t, "tofu", "shop", "cart")
	s.reinstall(t, "shop")
	if plan := s.Must(t, 0, "plan", "--destroy").Result.Plan; plan.Elsewhere > 0 {
		t.Errorf("the other release proves the cluster, but the plan is %+v", plan)
	}

	s.reinstall(t, "cart")
	state := s.kube.State(t)
	o := s.Must(t, result.ExitPerson, "destroy")
	if o.Result.Error.Reason != result.ReasonWrongPlace || len(s.revisions(t)) != 2 || !bytes.Equal(state, s.kube.State(t)) {
		t.Fatalf("the destroy has not stopped in time\n%s", o)
	}
	key := "--plan-key-file=" + s.PlanKey(t)
	s.Must(t, 0, "destroy", key, "--expect-plan", s.Must(t, 0, "plan", "--destroy", key).Result.Plan.Hash)
	if left := s.revisions(t); len(left) > 0 {
		t.Errorf("the approved destroy has left %d revisions", len(left))
	}
}

func TestOwnReinstallOfAReleaseNeedsNobody(t *testing.T) {
	replacing := []string{`--replace=helm_release.a["shop"]`, "--var=waits=true"}
	kill := func(t *testing.T, s *helmSite) {
		l := s.Start(t, "apply", replacing...)
		l.AwaitLong(t, "the new release waits", func() bool { return s.revisions(t)["shop.v1"].Labels["status"] == "pending-install" })
		l.KillPod(t)
	}
	for name, disturb := range map[string]func(*testing.T, *helmSite){
		"uninstalled": func(t *testing.T, s *helmSite) {
			secrets := s.kube.Server.Clientset().CoreV1().Secrets(s.namespace)
			if err := secrets.Delete(t.Context(), s.revisions(t)["shop.v1"].Name, metav1.DeleteOptions{}); err != nil {
				t.Fatal(err)
			}
		},
		"failed": func(t *testing.T, s *helmSite) {
			s.Must(t, result.ExitFailed, "apply", append(replacing, "--var=timeout=1")...)
		},
		"killed": kill,
		"recovered": func(t *testing.T, s *helmSite) {
			kill(t, s)
			s.Must(t, 0, "recover", s.nextJob(t, "--var=waits=true")...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newReleases(t, "terraform", "shop")
			time.Sleep(time.Second) // the provider keeps whole seconds
			disturb(t, s)
			o := s.Must(t, 0, "destroy", s.nextJob(t, "--var=waits=true")...)
			isLeft := len(s.revisions(t)) > 0 && name != "failed" // the provider saves no release whose install has failed
			if isLeft || len(harness.ParseState(t, s.kube.State(t)).Addresses()) > 0 {
				t.Errorf("the release is left\n%s", o)
			}
		})
	}
}
