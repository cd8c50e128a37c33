package kubetest

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// RunnerRules returns the rules of the Role for Jobs: everything that the runner may do.
func (*Server) RunnerRules() []rbacv1.PolicyRule {
	return []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "list", "create", "update", "delete"}},
		{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"get", "create", "update"}},
		{APIGroups: []string{""}, Resources: []string{"events", "configmaps"}, Verbs: []string{"create"}},
		{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"get"}},
	}
}

// JobAccount is the ServiceAccount that Jobs have by default. In a test's namespace it has no rights.
const JobAccount = "captf-runner"

// Namespace creates a namespace with [JobAccount], and returns its name. It is never deleted, because no controller
// runs that could empty it.
func (s *Server) Namespace(tb testing.TB) string {
	tb.Helper()
	namespace := &corev1.Namespace{ObjectMeta: generated}
	made, err := s.client.CoreV1().Namespaces().Create(tb.Context(), namespace, metav1.CreateOptions{})
	if err != nil {
		tb.Fatalf("make a namespace: %v", err)
	}
	account := &corev1.ServiceAccount{Name: JobAccount}
	if _, err := s.client.CoreV1().ServiceAccounts(made.Name).Create(tb.Context(), account, metav1.CreateOptions{}); err != nil {
		tb.Fatalf("make the ServiceAccount of Jobs: %v", err)
	}
	return made.Name
}

// Kubeconfig returns the path of a kubeconfig for a new ServiceAccount that has only these
// permissions, and only in its namespace. The file includes the certificate and a token, which is
// valid for an hour.
func (s *Server) Kubeconfig(tb testing.TB, namespace string, rules []rbacv1.PolicyRule) string {
	tb.Helper()
	return s.kubeconfig(tb, namespace, &clientcmdapi.AuthInfo{Token: s.token(tb, namespace, rules)})
}

// AdminKubeconfig returns the path of a kubeconfig for a cluster admin, with this current namespace.
func (s *Server) AdminKubeconfig(tb testing.TB, namespace string) string {
	return s.kubeconfig(tb, namespace, &clientcmdapi.AuthInfo{ClientCertificateData: s.pki.admin, ClientKeyData: s.pki.adminKey})
}

func (s *Server) kubeconfig(tb testing.TB, namespace string, user *clientcmdapi.AuthInfo) string {
	const name = "kubetest"
	return writeKubeconfig(tb, &clientcmdapi.Config{
		Clusters:       map[string]*clientcmdapi.Cluster{name: {Server: s.url(), CertificateAuthorityData: s.pki.ca}},
		AuthInfos:      map[string]*clientcmdapi.AuthInfo{name: user},
		Contexts:       map[string]*clientcmdapi.Context{name: {Cluster: name, AuthInfo: name, Namespace: namespace}},
		CurrentContext: name,
	})
}

func writeKubeconfig(tb testing.TB, config *clientcmdapi.Config) string {
	path := filepath.Join(tb.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*config, path); err != nil {
		tb.Fatalf("write %s: %v", path, err)
	}
	return path
}

// ServiceAccountDir returns a directory with the files token, ca.crt and namespace, as mounted in a
// pod of a new ServiceAccount with these rules.
func (s *Server) ServiceAccountDir(tb testing.TB, namespace string, rules []rbacv1.PolicyRule) string {
	tb.Helper()
	return filetest.Tree(tb, map[string]string{"token": s.token(tb, namespace, rules), "ca.crt": string(s.pki.ca), "namespace": namespace})
}

// token returns a token of a new ServiceAccount, once its rules are in effect.
func (s *Server) token(tb testing.TB, namespace string, rules []rbacv1.PolicyRule) string {
	tb.Helper()
	ctx := tb.Context()
	account, err := s.account(ctx, namespace, rules)
	if err != nil {
		tb.Fatalf("make a ServiceAccount in %s: %v", namespace, err)
	}
	if len(rules) > 0 {
		if err := s.awaitRule(ctx, namespace, account, rules[0]); err != nil {
			tb.Fatalf("wait for the Role of ServiceAccount %s/%s: %v", namespace, account, err)
		}
	}
	request, err := s.client.CoreV1().ServiceAccounts(namespace).CreateToken(ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		tb.Fatalf("request a token for ServiceAccount %s/%s: %v", namespace, account, err)
	}
	return request.Status.Token
}

// generated is metadata that makes the API server generate an object's name.
var generated = metav1.ObjectMeta{GenerateName: "test-"}

// account creates a ServiceAccount, a Role and their RoleBinding.
func (s *Server) account(ctx context.Context, namespace string, rules []rbacv1.PolicyRule) (string, error) {
	account, err := s.client.CoreV1().ServiceAccounts(namespace).Create(ctx, &corev1.ServiceAccount{ObjectMeta: generated}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	meta := metav1.ObjectMeta{Name: account.Name}
	rbac := s.client.RbacV1()
	_, err = rbac.Roles(namespace).Create(ctx, &rbacv1.Role{ObjectMeta: meta, Rules: rules}, metav1.CreateOptions{})
	if err != nil {
		return "", err
	}
	_, err = rbac.RoleBindings(namespace).Create(ctx, &rbacv1.RoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: account.Name}},
	}, metav1.CreateOptions{})
	return account.Name, err
}

// awaitRule waits until the account may use the rule's first verb on its first resource. A new Role takes effect with a
// delay, because the authorizer learns about it through a watch.
func (s *Server) awaitRule(ctx context.Context, namespace, account string, rule rbacv1.PolicyRule) error {
	resource, subresource, _ := strings.Cut(rule.Resources[0], "/")
	attributes := &authorizationv1.ResourceAttributes{
		Namespace: namespace, Verb: rule.Verbs[0], Group: rule.APIGroups[0], Resource: resource, Subresource: subresource,
	}
	if len(rule.ResourceNames) > 0 {
		attributes.Name = rule.ResourceNames[0]
	}
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: fmt.Sprintf("system:serviceaccount:%s:%s", namespace, account), ResourceAttributes: attributes,
	}}
	return wait.PollUntilContextTimeout(ctx, poll, ruleTimeout, true, func(ctx context.Context) (bool, error) {
		answer, err := s.client.AuthorizationV1().SubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		return err == nil && answer.Status.Allowed, err
	})
}
