//go:build integration

package launch

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
)

// onCluster gives the root a namespace of its own with all rights, and returns the kubeconfig for that.
func (sh *shift) onCluster(mirror string) (kubeconfig string) {
	server := kubetest.Shared(sh)
	sh.workloads = server.Namespace(sh)
	sh.env = []string{"CAPTF_PROVIDERS=" + mirror}
	return server.Kubeconfig(sh, sh.workloads, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
}

// onKubernetes returns the start of a root, which has the namespace in local.namespace.
func (sh *shift) onKubernetes() string {
	return fmt.Sprintf("provider \"kubernetes\" { config_path = %q }\nlocals { namespace = %q }\n", sh.onCluster(tools.Providers(sh)), sh.workloads)
}

func (sh *shift) wantConfigMap(name, made string) {
	got, err := sh.client.CoreV1().ConfigMaps(sh.workloads).Get(sh.Context(), name, metav1.GetOptions{})
	if err != nil || got.Data["made"] != made {
		sh.Errorf("the ConfigMap %s has %q, want %q: %v", name, got.Data["made"], made, err)
	}
}

func deployment(image string, waits bool) string {
	return fmt.Sprintf(`
resource "kubernetes_deployment_v1" "api" {
  wait_for_rollout = %t
  metadata {
    name      = "api"
    namespace = local.namespace
  }
  spec {
    selector { match_labels = { app = "api" } }
    template {
      metadata { labels = { app = "api" } }
      spec {
        container {
          name  = "api"
          image = %q
        }
      }
    }
  }
  timeouts { update = "20s" }
}`, waits, image)
}

// stuckRollout has a Deployment that never becomes ready, since this cluster has no controllers.
func stuckRollout(sh *shift) {
	root := sh.onKubernetes()
	sh.allowStatus()
	sh.commit(root + deployment("good", false))
	sh.run(0, "apply")
	sh.markReady()
	sh.commit(root + deployment("good", true))
	sh.run(0, "apply")
	sh.commit(root + deployment("bad", true))
	approved := sh.approve()
	updates := sh.hasStep("kubernetes_deployment_v1.api", isUpdating)
	sh.takeNextPod(syscall.SIGKILL, func() bool { return updates() && sh.image() == "bad" })
	sh.run(1, "apply", approved)
	if strings.Contains(sh.saidLast, "--approve") {
		sh.Errorf("the launch offers the broken commit:\n%s", sh.saidLast)
	}
	sh.saidLast = ""
	sh.commit(root + deployment("fixed", false))
	sh.run(0, "plan")
}

// allowStatus gives the provider the right that the runner's look at a workload needs.
func (sh *shift) allowStatus() {
	meta := metav1.ObjectMeta{Name: sh.workloads}
	rule := rbacv1.PolicyRule{APIGroups: []string{"apiextensions.k8s.io"}, Resources: []string{"customresourcedefinitions"}, Verbs: []string{"list"}}
	_, err := sh.client.RbacV1().ClusterRoles().Create(sh.Context(), &rbacv1.ClusterRole{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{rule}}, metav1.CreateOptions{})
	sh.check(err)
	_, err = sh.client.RbacV1().ClusterRoleBindings().Create(sh.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + meta.Name}},
	}, metav1.CreateOptions{})
	sh.check(err)
}

func (sh *shift) markReady() {
	const ready = `{"status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1}}`
	_, err := sh.client.AppsV1().Deployments(sh.workloads).Patch(sh.Context(), "api", types.MergePatchType, []byte(ready), metav1.PatchOptions{}, "status")
	sh.check(err)
}

func (sh *shift) image() string {
	got, err := sh.client.AppsV1().Deployments(sh.workloads).Get(sh.Context(), "api", metav1.GetOptions{})
	sh.check(err)
	return got.Spec.Template.Spec.Containers[0].Image
}

func wantFixedImage(sh *shift) {
	if got := sh.image(); got != "fixed" {
		sh.Errorf("the image is %s", got)
	}
}

// waitingChart makes the upgrade to day 2 wait for a volume claim, which only the test can bind.
const waitingChart = `
{{- if eq (int .Values.day) 2 }}
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: shop}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
{{- end }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: shop}, data: {made: "{{ .Values.day }}"}}`

// withRelease deploys the first day of a release, and returns the root for each day.
func (sh *shift) withRelease() (root func(day int) string) {
	root = sh.commitRelease()
	sh.run(0, "apply")
	return root
}

func (sh *shift) commitRelease() (root func(day int) string) {
	access := sh.onCluster(tools.Clouds(sh))
	bin := sh.TempDir()
	helm := fmt.Sprintf("#!/bin/sh\nHOME=%s KUBECONFIG=%s exec %s \"$@\"\n", shell.Quote(bin), shell.Quote(access), shell.Quote(tools.Bin(sh, "helm")))
	sh.check(os.WriteFile(filepath.Join(bin, "helm"), []byte(helm), 0o700))
	sh.shell[0] = strings.Replace(sh.shell[0], "=", "="+bin+":", 1)
	filetest.Put(sh.T, filepath.Join(sh.dir, "chart", "Chart.yaml"), "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
	filetest.Put(sh.T, filepath.Join(sh.dir, "chart", "templates", "all.yaml"), waitingChart)
	root = func(day int) string {
		return fmt.Sprintf(`
provider "helm" { kubernetes = { config_path = %q } }
resource "helm_release" "shop" {
  name      = "shop"
  namespace = %q
  chart     = "./chart"
  values    = [yamlencode({ day = %d })]
}`, access, sh.workloads, day)
	}
	sh.commit(root(1))
	return root
}

func (sh *shift) isUpgrading() bool {
	return sh.hasClaim() && sh.hasStep("helm_release.shop", isUpdating)()
}

func (sh *shift) hasClaim() bool {
	_, err := sh.client.CoreV1().PersistentVolumeClaims(sh.workloads).Get(sh.Context(), "shop", metav1.GetOptions{})
	return err == nil
}

// pendingRelease is in a namespace whose Secrets the runner cannot reach, so it keeps Helm's lock.
func pendingRelease(sh *shift) {
	root := sh.withRelease()
	sh.commit(root(2))
	approved := sh.approve()
	sh.takeNextPod(syscall.SIGKILL, sh.isUpgrading)
	sh.run(4, "apply", approved)
}

func pendingInPlainJob(sh *shift) {
	root := sh.commitRelease()
	sh.plainJob(0, "apply")
	sh.commit(root(2))
	sh.takeNextPod(syscall.SIGKILL, sh.hasClaim)
	sh.plainJob(-1, "apply")
	sh.plainJob(4, "apply")
	sh.again = func() { sh.plainJob(0, "apply") }
}

// cancelUpgrade cancels an upgrade that would never end, and commits its fix. After SIGKILL the run leaves no result.
func (sh *shift) cancelUpgrade(signal syscall.Signal) {
	root := sh.withRelease()
	sh.allowHelmSecrets()
	sh.commit(root(2))
	approved := sh.approve("--grace 45s")
	sh.takeNextPod(signal, func() bool { return sh.isUpgrading() && sh.cancels() })
	sh.disrupted = false
	sh.run(3, "apply", approved)
	sh.commit(root(3))
}

// revertedUpgrade has an evicted upgrade that would never end, and a plan that takes it back.
func revertedUpgrade(sh *shift) {
	root := sh.withRelease()
	sh.allowHelmSecrets()
	sh.commit(root(2))
	approved := sh.approve("--retries 0")
	sh.takeNextPod(syscall.SIGKILL, sh.isUpgrading)
	sh.run(3, "apply", approved)
	sh.saidLast = ""
	sh.commit(root(1))
	sh.run(0, "plan")
}

// allowHelmSecrets gives the Jobs the rights in the release's namespace that docs/troubleshooting.md names.
func (sh *shift) allowHelmSecrets() {
	meta := metav1.ObjectMeta{Name: "captf-helm"}
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "list", "update"}}
	_, err := sh.client.RbacV1().Roles(sh.workloads).Create(sh.Context(), &rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{rule}}, metav1.CreateOptions{})
	sh.check(err)
	_, err = sh.client.RbacV1().RoleBindings(sh.workloads).Create(sh.Context(), &rbacv1.RoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{Kind: "Role", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + sh.object.Namespace}},
	}, metav1.CreateOptions{})
	sh.check(err)
}

func bindClaim(sh *shift) {
	_, err := sh.client.CoreV1().PersistentVolumeClaims(sh.workloads).Patch(sh.Context(), "shop", types.MergePatchType,
		[]byte(`{"status": {"phase": "Bound"}}`), metav1.PatchOptions{}, "status")
	sh.check(err)
}

// loseState applies the root with an approval, and loses the node once a resource is made and not saved. The retry stops.
func (sh *shift) loseState(root, at string) {
	sh.commit(root + `
resource "terraform_data" "gate" {
  depends_on = [` + at + `]
  provisioner "local-exec" { command = "[ -e WORLD/reached ] || { touch WORLD/reached; exec sleep 60; }" }
}`)
	approved := sh.approve() + " --checkpoint=false"
	isMade := sh.hasStep(at, func(s approval.Steps) bool { return s.Create == approval.Ended })
	isAtGate := sh.isCreating("terraform_data.gate")
	sh.takeNextPod(syscall.SIGKILL, func() bool { return exists(sh.world, "reached")() && isMade() && isAtGate() })
	sh.run(3, "apply", approved)
	sh.run(4, "apply", approved)
}

func typeWithoutImport(sh *shift) {
	root := sh.onKubernetes()
	_, err := sh.client.CoreV1().ConfigMaps(sh.workloads).Create(sh.Context(), &corev1.ConfigMap{Name: "shared"}, metav1.CreateOptions{})
	sh.check(err)
	sh.loseState(root+`
resource "kubernetes_config_map_v1_data" "ours" {
  metadata {
    name      = "shared"
    namespace = local.namespace
  }
  data = { made = "1" }
}`, "kubernetes_config_map_v1_data.ours")
	// The usual dismissal presumes a delete. Its words come from the product, so that this check outlasts a rewording.
	usual := advice.Question{Exists: true}.Answers()
	afterDelete := usual[len(usual)-1].Text
	if said := strings.ToLower(sh.saidLast); strings.Contains(said, "--import") || strings.Contains(said, strings.ToLower(afterDelete)) {
		sh.Errorf("the launch asks for an import or a delete:\n%s", sh.saidLast)
	}
}

func staleSecret(sh *shift) {
	sh.loseState(sh.onKubernetes()+`
resource "random_password" "db" {
  length  = 20
  special = false
}
resource "kubernetes_secret_v1" "login" {
  metadata {
    name      = "login"
    namespace = local.namespace
  }
  data = { password = random_password.db.result }
  lifecycle { ignore_changes = [data] }
}
output "password" {
  value     = random_password.db.result
  sensitive = true
}`, "kubernetes_secret_v1.login")
}

func wantNewPassword(sh *shift) {
	secret, err := sh.client.CoreV1().Secrets(sh.workloads).Get(sh.Context(), "login", metav1.GetOptions{})
	sh.check(err)
	sh.wantSaid("captf output prod password", 0, string(secret.Data["password"]))
}

// onAWS starts a simulator on loopback, and returns the start of a root that uses it.
func (sh *shift) onAWS() string {
	sh.cloud = mototest.Start(sh)
	sh.env = append(sh.cloud.Env(), "CAPTF_PROVIDERS="+tools.AWS(sh))
	return `
provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  s3_use_path_style           = true
}`
}

func lostSecret(sh *shift) {
	sh.loseState(sh.onAWS()+`
resource "aws_iam_user" "ci" { name = "ci" }
resource "aws_iam_access_key" "ci" { user = aws_iam_user.ci.name }
output "secret" {
  value     = "is ${aws_iam_access_key.ci.secret}"
  sensitive = true
}`, "aws_iam_access_key.ci")
}

func wantAccessKey(sh *shift) { sh.wantSaid("captf output prod secret >/dev/null", 0) }

const bucket = `
resource "aws_s3_bucket" "shop" { bucket = "shop" }
resource "aws_s3_object" "page" {
  bucket  = aws_s3_bucket.shop.id
  key     = "page"
  content = sensitive("first-text")
}`

// unsentSecret has an open create, for which the runner spares the provider. That then saves what it has not sent.
func unsentSecret(sh *shift) {
	root := sh.onAWS() + bucket
	sh.commit(root)
	sh.run(0, "apply")
	sh.commit(strings.Replace(root, "first-text", "second-text", 1) + `
resource "aws_iam_instance_profile" "new" { name = "new" }`)
	approved := sh.approve()
	release := sh.cloud.Intercept(func(c mototest.Call) mototest.Fate { return mototest.Fate{Lost: !c.Reads()} })
	sh.takeNextPod(syscall.SIGTERM, func() bool { return sh.cloud.Held() == 2 })
	sh.run(3, "apply", approved, "--retries 0")
	release()
	sh.run(4, "apply", approved)
}

func changeContent(sh *shift) {
	root, err := os.ReadFile(filepath.Join(sh.dir, "main.tf"))
	sh.check(err)
	sh.commit(strings.Replace(string(root), "second-text", "third-text", 1))
}

func wantSentContent(sh *shift) {
	if got := sh.cloud.REST(sh, "s3", http.MethodGet, "/shop/page", ""); got != "third-text" {
		sh.Errorf("the cloud has %q", got)
	}
}

// updateWithoutEvidence turns the provider's log off, from which the runner would read the service's status.
func updateWithoutEvidence(sh *shift) {
	root := sh.onAWS() + `
resource "aws_ecs_cluster" "shop" { name = "shop" }
resource "aws_ecs_task_definition" "shop" {
  family                = "shop"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128 }])
}
resource "aws_ecs_service" "shop" {
  name                  = "shop"
  cluster               = aws_ecs_cluster.shop.id
  task_definition       = aws_ecs_task_definition.shop.arn
  desired_count         = 0
  wait_for_steady_state = true
}`
	var cutsOff atomic.Bool
	sh.cloud.Intercept(func(c mototest.Call) mototest.Fate {
		fate := mototest.Fate{Edit: steadyService}
		if c.Action == "UpdateService" && cutsOff.Load() {
			fate.Held = make(chan struct{})
		}
		return fate
	})
	sh.commit(root)
	sh.run(0, "apply")
	sh.commit(strings.Replace(root, "= 0", "= 1", 1) + `
resource "terraform_data" "dependent" { depends_on = [aws_ecs_service.shop] }`)
	approved := sh.approve() + " --receipts=false"
	cutsOff.Store(true)
	updates := sh.hasStep("aws_ecs_service.shop", isUpdating)
	sh.takeNextPod(syscall.SIGKILL, func() bool { return sh.cloud.Held() == 1 && updates() })
	sh.atRetry(func() { cutsOff.Store(false) }) // a retry that sends the update must fail the test, and not hang
	sh.run(4, "apply", approved)
}

// steadyService makes the simulator's answers about a service look like those of ECS.
func steadyService(answer string) string {
	for pattern, by := range map[string]string{
		`"networkConfiguration": \{\}`: `"networkConfiguration": null`, // the provider would crash
		`"rolloutState": "\w+"`:        `"rolloutState": "COMPLETED"`,
		`"createdAt": [\d.]+`:          `"createdAt": 1`, // for a newer deployment the provider makes a call that moto lacks
	} {
		answer = regexp.MustCompile(pattern).ReplaceAllString(answer, by)
	}
	return answer
}
