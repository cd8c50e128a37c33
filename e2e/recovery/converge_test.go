//go:build matrix

package recovery

import (
	"maps"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

var both = configMaps("named", 3, "name", "a", "") + configMaps("picked", 3, "generate_name", "b", "") + `
resource "random_password" "p" { length = 20 }
`

const afterBoth = "kubernetes_config_map_v1.named, kubernetes_config_map_v1.picked, random_password.p"

func TestNextApplyConverges(t *testing.T) {
	for _, release := range tools.CurrentReleases(t) {
		t.Run(release.String(), func(t *testing.T) {
			s := newSite(t, release.Runtime, both)
			s.killAt(t, afterBoth)
			before := s.world(t)
			wantRecovery(t, s.Must(t, 0, "apply", s.nextJob(t, "--guard-deletes")...), result.Recovery{Imported: 6, Remade: 1})
			s.wantConverged(t, 6)
			if after := s.world(t); !maps.Equal(before, after) {
				t.Errorf("objects before %v, after %v", before, after)
			}
		})
	}
}

func TestNextDestroyLeavesNothing(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, both)
		s.killAt(t, afterBoth)
		wantRecovery(t, s.Must(t, 0, "drift", s.nextJob(t)...), result.Recovery{Pending: 7, Due: true})
		s.Must(t, 0, "destroy", s.nextJob(t)...)
		s.wantConverged(t, 0)
	})
}

// The killed run replaces objects in both orders, and adds one to a resource that it moves.
func TestReplacementsAndMoves(t *testing.T) {
	root := func(prefix string) string {
		return configMaps("after", 1, "generate_name", prefix, "") +
			configMaps("before", 1, "generate_name", prefix, "lifecycle { create_before_destroy = true }")
	}
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, root("old")+configMaps("from", 1, "generate_name", "m", ""))
		s.Must(t, 0, "apply")
		s.Write(t, "main.tf", root("new")+configMaps("to", 2, "generate_name", "m", "")+
			"moved {\n  from = kubernetes_config_map_v1.from\n  to = kubernetes_config_map_v1.to\n}\n")
		s.killAt(t, "kubernetes_config_map_v1.after, kubernetes_config_map_v1.before, kubernetes_config_map_v1.to")
		want := s.world(t)
		maps.DeleteFunc(want, func(id, _ string) bool { return strings.Contains(id, "/old-") })
		wantRecovery(t, s.Must(t, 0, "apply", s.nextJob(t)...), result.Recovery{Imported: 3})
		s.wantConverged(t, 4)
		if got := s.world(t); !maps.Equal(got, want) {
			t.Errorf("objects %v, want %v", got, want)
		}
	})
}

// The same setting that the runner trusts has to save a password on every version that it trusts.
func TestCheckpoint(t *testing.T) {
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			harness.EachPath(t, func(t *testing.T, env []string) {
				s := newSite(t, release.Runtime, `resource "random_password" "p" { length = 20 }`)
				s.Env = append(s.Env, env...)
				s.Write(t, "site.tf", "")
				s.killAt(t, "random_password.p", "--checkpoint")
				o := s.Must(t, 0, "apply", s.nextJob(t, "--checkpoint")...)
				checkpoint, remade := result.CheckpointOn, 0
				if release.String() == "terraform-1.5.7" {
					checkpoint, remade = result.CheckpointOff, 1
				}
				harness.WantChanges(t, o, result.Changes{Add: remade})
				if wantRecovery(t, o, result.Recovery{Remade: remade}); o.Result.Checkpoint != checkpoint {
					t.Errorf("checkpoint = %q, want %q", o.Result.Checkpoint, checkpoint)
				}
			})
		})
	}
}

// kubernetes_manifest has no ID, and imports by a text that only a person knows.
func TestImportIDFromAPerson(t *testing.T) {
	s := newSite(t, tools.Default(t, "terraform").Runtime, configMaps("named", 1, "name", "a", "")+`
resource "kubernetes_manifest" "m" {
  manifest = { apiVersion = "v1", kind = "ConfigMap", metadata = { name = "m", namespace = local.namespace } }
}`)
	namespace := s.kube.Object.Namespace
	mayListCRDs := &rbacv1.ClusterRoleBinding{
		Name: namespace, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + namespace}},
	}
	if _, err := s.kube.Server.Clientset().RbacV1().ClusterRoleBindings().Create(t.Context(), mayListCRDs, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	s.killAt(t, "kubernetes_manifest.m, kubernetes_config_map_v1.named")
	o := s.Must(t, result.ExitPerson, "destroy", s.nextJob(t)...)
	if wantRecovery(t, o, result.Recovery{Imported: 1, Pending: 1, Due: true}); len(s.world(t)) != 2 {
		t.Errorf("objects %v, want both", s.world(t))
	}
	harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--import", "kubernetes_manifest.m=apiVersion=v1,kind=ConfigMap,namespace="+namespace+",name=m")
	s.Must(t, 0, "destroy")
	s.wantConverged(t, 0)
}

// The stored state still has the object that the killed run found gone, and made again.
func TestRepairOfADeletedObject(t *testing.T) {
	s := newSite(t, tools.Default(t, "tofu").Runtime, configMaps("picked", 1, "generate_name", "a", ""))
	s.Must(t, 0, "apply")
	if err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	s.killAt(t, "kubernetes_config_map_v1.picked")
	s.Must(t, 0, "apply", s.nextJob(t, "--guard-deletes")...)
	s.wantConverged(t, 1)
}
