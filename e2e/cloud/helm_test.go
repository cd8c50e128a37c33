//go:build matrix

package cloud

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// slowChart makes each upgrade wait for a volume claim, which only the test can bind.
const slowChart = `
{{- if .Release.IsUpgrade }}
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: "{{ .Release.Name }}"},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
{{- end }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}"}, data: {made: "{{ .Chart.Version }} {{ .Values.day }}"}}
{{- if hasSuffix "-upgrade" .Release.Name }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-hook", annotations: {helm.sh/hook: "{{ .Release.Name }}"}}}
{{- end }}`

// helmSite has releases of slowChart, and an approved plan that upgrades them and then creates a dependent.
type helmSite struct {
	*site
	namespace string
	releases  []string
	approved  []string
}

// newHelmSite changes the values of each release. The release "version" gets only a new chart instead. With
// elsewhere, the releases are in a namespace in which the runner has no rights.
func newHelmSite(t *testing.T, runtime string, elsewhere bool, releases ...string) *helmSite {
	s := &helmSite{site: newState(t, runtime, ""), releases: releases}
	s.namespace = s.kube.Object.Namespace
	if elsewhere {
		s.namespace = s.kube.Server.Namespace(t)
	}
	access := s.kube.Server.Kubeconfig(t, s.namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
	for _, folder := range []string{"old", "new"} {
		s.Write(t, folder+"/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
		s.Write(t, folder+"/templates/all.yaml", slowChart)
	}
	s.Write(t, "main.tf", fmt.Sprintf(`
variable "day" {
  type    = number # as a string, it would change the values of every release
  default = 1
}
provider "helm" { kubernetes = { config_path = %q } }
resource "helm_release" "a" {
  for_each  = toset(split(" ", %q))
  name      = each.key
  namespace = %q
  chart     = each.key == "version" ? "./new" : "./old"
  version   = each.key == "version" ? "${var.day}.0.0" : null
  values    = [yamlencode({ day = each.key == "version" ? 1 : var.day, password = %q })]
}
resource "terraform_data" "dependent" {
  count      = var.day - 1
  depends_on = [helm_release.a]
}`, access, strings.Join(releases, " "), s.namespace, planted))
	s.Must(t, 0, "apply")
	s.Write(t, "new/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 2.0.0\n")
	s.approved = s.approve(t, "--var", "day=2", "--stop-timeout", harness.StopBudget.String())
	return s
}

// revisions returns the Secrets of all releases, by names such as shop.v2.
func (s *helmSite) revisions(t *testing.T) map[string]corev1.Secret {
	t.Helper()
	list, err := s.kube.Server.Clientset().CoreV1().Secrets(s.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "owner=helm"})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]corev1.Secret{}
	for _, secret := range list.Items {
		all[strings.TrimPrefix(secret.Name, "sh.helm.release.v1.")] = secret
	}
	return all
}

// startUpgrade returns the approved apply once each release waits in this revision.
func (s *helmSite) startUpgrade(t *testing.T, revision int) *harness.Live {
	t.Helper()
	l := s.Start(t, "apply", s.nextJob(t, s.approved...)...)
	l.AwaitLong(t, fmt.Sprint("revision ", revision, " waits"), func() bool {
		all := s.revisions(t)
		return !slices.ContainsFunc(s.releases, func(name string) bool {
			_, err := s.kube.Server.Clientset().CoreV1().PersistentVolumeClaims(s.namespace).Get(t.Context(), name, metav1.GetOptions{})
			return err != nil || all[fmt.Sprint(name, ".v", revision)].Labels["status"] != "pending-upgrade"
		})
	})
	return l
}

// evict ends an upgrade that outlasts its notice.
func (s *helmSite) evict(t *testing.T, revision int) {
	t.Helper()
	l := s.startUpgrade(t, revision)
	l.Signal(t, syscall.SIGTERM)
	l.Finish(t)
}

// finish lets the approved apply succeed with this revision.
func (s *helmSite) finish(t *testing.T, revision int) harness.Outcome {
	t.Helper()
	l := s.startUpgrade(t, revision)
	if strings.Contains(l.Stdout.String()+l.Stderr.String(), "dependent[0]: Creating") {
		t.Error("the dependent has not waited for the upgrade")
	}
	for _, name := range s.releases {
		claims := s.kube.Server.Clientset().CoreV1().PersistentVolumeClaims(s.namespace)
		if _, err := claims.Patch(t.Context(), name, types.MergePatchType, []byte(`{"status": {"phase": "Bound"}}`), metav1.PatchOptions{}, "status"); err != nil {
			t.Fatal(err)
		}
	}
	o := l.Finish(t)
	if o.Code != 0 || strings.Contains(o.Stdout+o.Stderr, planted) {
		t.Fatalf("want that the apply succeeds, and shows no value of a release\n%s", o)
	}
	if !bytes.Contains(s.kube.State(t), []byte(`"dependent"`)) {
		t.Errorf("the dependent was not created\n%s", o)
	}
	return o
}

// wantRefused checks that the approved apply stops with these words, and touches no release.
func (s *helmSite) wantRefused(t *testing.T, words ...string) {
	t.Helper()
	before := s.revisions(t)
	o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, s.approved...)...)
	wantInLog(t, o, words...)
	if diff := cmp.Diff(before, s.revisions(t)); diff != "" {
		t.Errorf("the releases have changed (-before +after):\n%s", diff)
	}
}

func wantInLog(t *testing.T, o harness.Outcome, words ...string) {
	t.Helper()
	log := strings.ReplaceAll(o.Stderr, `\"`, `"`)
	for _, want := range words {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %q:\n%s", want, log)
		}
	}
}

func (s *helmSite) rollback(release string, revision int) string {
	return fmt.Sprintf("`helm rollback --wait %s %d -n %s`", release, revision, s.namespace)
}

// forge makes a revision look like a colleague's, by replacing what a pattern matches in its JSON.
func (s *helmSite) forge(t *testing.T, revision, pattern, replacement string) {
	t.Helper()
	secret := s.revisions(t)[revision]
	unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(secret.Data["release"])))
	if err != nil {
		t.Fatal(err)
	}
	text, _ := io.ReadAll(unpacked)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write(regexp.MustCompile(pattern).ReplaceAll(text, []byte(replacement)))
	_ = z.Close()
	secret.Data["release"] = base64.StdEncoding.AppendEncode(nil, packed.Bytes())
	if _, err := s.kube.Server.Clientset().CoreV1().Secrets(s.namespace).Update(t.Context(), &secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
}

func TestHelmUpgradeFinishesAfterTwoEvictions(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newHelmSite(t, runtime.Name, false, "values", "version")
		s.evict(t, 2)
		s.evict(t, 3)
		wantInLog(t, s.finish(t, 4), "plans once more")

		all := s.revisions(t)
		var statuses []string
		for _, name := range slices.Sorted(maps.Keys(all)) {
			statuses = append(statuses, all[name].Labels["status"])
		}
		if diff := cmp.Diff(slices.Repeat([]string{"superseded", "failed", "failed", "deployed"}, 2), statuses); diff != "" {
			t.Errorf("the revisions (-want +got):\n%s", diff)
		}
		for name, want := range map[string]string{"values": "1.0.0 2", "version": "2.0.0 1"} {
			got, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.namespace).Get(t.Context(), name, metav1.GetOptions{})
			if err != nil || got.Data["made"] != want {
				t.Errorf("the release %s has %q, want %q: %v", name, got.Data["made"], want, err)
			}
		}
	})
}

// At the end of an upgrade, Helm marks the old revision as superseded, and only then the new one as deployed.
func TestHelmUpgradeFinishesWithoutADeployedRevision(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newHelmSite(t, runtime.Name, false, "values")
		s.evict(t, 2)
		s.forge(t, "values.v1", `"status":"deployed"`, `"status":"superseded"`)
		old := s.revisions(t)["values.v1"]
		old.Labels["status"] = "superseded"
		if _, err := s.kube.Server.Clientset().CoreV1().Secrets(s.namespace).Update(t.Context(), &old, metav1.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
		s.finish(t, 3)
		if status := s.revisions(t)["values.v3"].Labels["status"]; status != "deployed" {
			t.Errorf("the new revision is %s", status)
		}
	})
}

func TestHelmLockIsKeptInDoubt(t *testing.T) {
	s := newHelmSite(t, "tofu", false, "pre-upgrade", "post-upgrade", "other-chart", "other-version", "rolled-back", "late", "ours")
	s.evict(t, 2)
	o := s.Must(t, 0, "plan", s.nextJob(t, "--var", "day=2", "--plan-key-file", s.PlanKey(t))...)
	wantInLog(t, o, "Helm will refuse", s.rollback("ours", 2), s.rollback("ours", 1))

	s.forge(t, "other-chart.v2", `"name":"shop"`, `"name":"other"`)
	s.wantRefused(t, s.rollback("pre-upgrade", 2), s.rollback("pre-upgrade", 1), "skips any hook",
		`["pre-upgrade"]: its pending revision has a pre-upgrade or post-upgrade hook`,
		`["post-upgrade"]: its pending revision has a pre-upgrade or post-upgrade hook`,
		`["other-chart"]: nothing shows that its pending revision has the planned chart`)

	s.forge(t, "other-version.v2", `"version":"1.0.0"`, `"version":"1.0.1"`)
	s.forge(t, "rolled-back.v2", `"pending-upgrade"`, `"pending-rollback"`)
	s.forge(t, "late.v2", `"last_deployed":"\d+`, `"last_deployed":"2200`)
	s.wantRefused(t, `["other-version"]: update with other values (version)`,
		`["rolled-back"]: update with other values (status)`, `["late"]: update with other values (status)`)
}

func TestHelmLockNeedsTheRightsOfTheJob(t *testing.T) {
	s := newHelmSite(t, "terraform", true, "shop")
	grant := func(verbs ...string) {
		api := s.kube.Server.Clientset().RbacV1()
		meta := metav1.ObjectMeta{Name: strings.Join(verbs, "-")}
		role := &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: verbs}}}
		if _, err := api.Roles(s.namespace).Create(t.Context(), role, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		binding := &rbacv1.RoleBinding{
			ObjectMeta: meta,
			RoleRef:    rbacv1.RoleRef{Kind: "Role", Name: meta.Name},
			Subjects:   []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + s.kube.Object.Namespace}},
		}
		if _, err := api.RoleBindings(s.namespace).Create(t.Context(), binding, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	s.evict(t, 2)
	s.wantRefused(t, "cannot reach its Secrets", s.rollback("shop", 2), "`helm history shop -n "+s.namespace+"`")
	grant("get", "list")
	s.wantRefused(t, "may not update", s.rollback("shop", 2), s.rollback("shop", 1))
	grant("update")
	s.finish(t, 3)
}
