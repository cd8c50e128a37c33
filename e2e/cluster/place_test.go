//go:build e2e

package cluster

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
)

const shopRoot = `
provider "kubernetes" { config_path = "/login/kubeconfig" }
resource "kubernetes_config_map_v1" "a" {
  count = 2
  metadata {
    namespace = "shop"
    name      = "a-${count.index}"
  }
}
`

const shopWorkspace = `
apiVersion: example.captf.io/v1alpha1
kind: Workspace
metadata: {name: shop}
spec:
  image: localhost/captf-opentofu:dev
  root: %s
  fetchEvery: 0s
  envSecret: git
  jobPatch: |
    spec:
      template:
        spec:
          containers:
            - name: runner
              env: [{name: SSL_CERT_FILE, value: /mirror/ca}, {name: CAPTF_CLI_CONFIG, value: /mirror/cli.tfrc}]
              volumeMounts: [{name: mirror, mountPath: /mirror}, {name: login, mountPath: /login}]
          volumes: [{name: mirror, secret: {secretName: mirror}}, {name: login, secret: {secretName: login}}]
`

// shopCluster is an API server with the namespace shop, which pods can reach.
type shopCluster struct {
	*kubetest.Server
	address, kubeconfig string
}

func newShopCluster(t *testing.T) shopCluster {
	server := kubetest.Start(t)
	if _, err := server.Clientset().CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{Name: "shop"}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	url, ca := serveToPods(t, server.Forward(t))
	config, err := clientcmd.LoadFromFile(server.Kubeconfig(t, "shop", []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}}))
	if err != nil {
		t.Fatal(err)
	}
	for _, cluster := range config.Clusters {
		cluster.Server, cluster.CertificateAuthorityData = url, []byte(ca)
	}
	text, err := clientcmd.Write(*config)
	if err != nil {
		t.Fatal(err)
	}
	return shopCluster{server, strings.TrimPrefix(url, "https://"), string(text)}
}

// objects returns the UIDs of the ConfigMaps, by name.
func (c shopCluster) objects(t *testing.T) map[string]types.UID {
	t.Helper()
	list, err := c.Clientset().CoreV1().ConfigMaps("shop").List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]types.UID{}
	for _, m := range list.Items {
		all[m.Name] = m.UID
	}
	return all
}

// The wrong cluster has one of the Workspace's two names.
func TestWorkspaceWithAWrongKubeconfigIsDeletedOnceItIsMended(t *testing.T) {
	t.Parallel()
	home, other := newShopCluster(t), newShopCluster(t)
	if _, err := other.Clientset().CoreV1().ConfigMaps("shop").Create(t.Context(), &corev1.ConfigMap{Name: "a-0"}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	repos, host, user := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t)
	repos.Commit("infra", map[string]string{"main.tf": shopRoot})
	ssh := repos.SSHOn(machineIP, host, user)
	mirror, ca := serveToPods(t, realProviders(t, "kubernetes"))
	w := newWorkspace(t).named("shop")
	w.kubectl("create", "secret", "generic", "git",
		"--from-literal="+gitsource.EnvSSHKey+"="+user.Private, "--from-literal="+gitsource.EnvKnownHosts+"="+host.KnownAs(ssh))
	w.kubectl("create", "secret", "generic", "mirror", "--from-literal=ca="+ca, "--from-literal=cli.tfrc="+mirrortest.Config(mirror))
	logIn := func(c shopCluster) {
		w.kubectl("delete", "secret", "login", "--ignore-not-found")
		w.kubectl("create", "secret", "generic", "login", "--from-literal=kubeconfig="+c.kubeconfig)
	}

	logIn(home)
	kubectlIn(t, fmt.Sprintf(shopWorkspace, "git::ssh://git@"+ssh+"/infra?ref=main"), "-n", w.object.Namespace, "apply", "-f", "-")
	w.await("Ready", "Applied")
	ours, theirs := home.objects(t), other.objects(t)

	logIn(other)
	w.kubectl("delete", "workspace/shop", "--wait=false")
	w.await("Ready", "is "+other.address+", but was "+home.address)
	if len(ours) != 2 || !maps.Equal(ours, home.objects(t)) || !maps.Equal(theirs, other.objects(t)) {
		t.Fatalf("the clusters had %v and %v, and have %v and %v", ours, theirs, home.objects(t), other.objects(t))
	}

	logIn(home)
	w.kubectl("wait", "--for=delete", "workspace/shop", "--timeout="+limit.String())
	if left := home.objects(t); len(left) > 0 || !maps.Equal(theirs, other.objects(t)) {
		t.Errorf("left: %v, and in the other cluster %v", left, other.objects(t))
	}
}
