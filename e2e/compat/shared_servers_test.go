//go:build integration || matrix

package compat

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/s3test"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// s3Object is one in the bucket "states".
type s3Object struct {
	Key, Body string
	Metadata  map[string]string
}

// bucket starts a gateway with the empty bucket "states", and points the shell at it.
func (s *shell) bucket() *s3.Client {
	url := s3test.Start(s.t, s.t.TempDir())
	s.env = append(s.env, "AWS_ENDPOINT_URL_S3="+url, "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
		"AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
	client := s3.New(s3.Options{
		BaseEndpoint: &url, Region: "us-east-1", UsePathStyle: true,
		Credentials: credentials.NewStaticCredentialsProvider(s3test.AccessKey, s3test.SecretKey, ""),
	})
	_, err := client.CreateBucket(s.t.Context(), &s3.CreateBucketInput{Bucket: new("states")})
	check(s.t, err)
	return client
}

// contents are the objects of a namespace.
type contents struct {
	Secrets []corev1.Secret
	Leases  []coordinationv1.Lease
	Jobs    []batchv1.Job
}

// namespace creates one that is ready for Jobs, and gives the shell all permissions in it. The fixtures dictate the
// name, so tests on one server take turns in a namespace, and must not be parallel.
func (s *shell) namespace(server *kubetest.Server, name string) {
	_, err := server.Clientset().CoreV1().Namespaces().Create(s.t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		s.empty(server, name)
	} else {
		check(s.t, err)
	}
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "captf-runner"}}
	_, err = server.Clientset().CoreV1().ServiceAccounts(name).Create(s.t.Context(), account, metav1.CreateOptions{})
	check(s.t, err)
	all := []string{"*"}
	s.env = append(s.env, "KUBECONFIG="+server.Kubeconfig(s.t, name, []rbacv1.PolicyRule{{APIGroups: all, Resources: all, Verbs: all}}))
}

// empty deletes all that an earlier test has left in a namespace. Deleting the namespace would need a controller.
func (s *shell) empty(server *kubetest.Server, namespace string) {
	served, err := server.Clientset().Discovery().ServerPreferredNamespacedResources()
	check(s.t, err)
	kinds, err := discovery.GroupVersionResources(discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list", "delete"}}, served))
	check(s.t, err)
	config, ctx := server.Config(), s.t.Context()
	config.WarningHandler = rest.NoWarnings{} // of deprecated kinds
	client := dynamic.NewForConfigOrDie(config)
	atOnce := metav1.DeleteOptions{GracePeriodSeconds: new(int64(0)), PropagationPolicy: new(metav1.DeletePropagationBackground)}
	for kind := range kinds {
		objects := client.Resource(kind).Namespace(namespace)
		left, err := objects.List(ctx, metav1.ListOptions{})
		check(s.t, err)
		for _, o := range left.Items {
			if len(o.GetFinalizers()) > 0 {
				o.SetFinalizers(nil)
				_, err := objects.Update(ctx, &o, metav1.UpdateOptions{})
				check(s.t, err)
			}
			if err := objects.Delete(ctx, o.GetName(), atOnce); !apierrors.IsNotFound(err) { // it may have waited only for its finalizers
				check(s.t, err)
			}
		}
	}
}

// object is a controller's object in the namespace "infra".
type object struct {
	id      naming.Object
	desired launch.Desired
}

// cluster returns a TerraformCluster that wants inputs applied.
func cluster(t *testing.T, name string) object {
	hash, err := inputs.Hash()
	check(t, err)
	return object{
		naming.Object{Kind: naming.Cluster, Namespace: "infra", Name: name, Cluster: name},
		launch.Desired{Op: naming.Apply, InputsHash: hash},
	}
}

func (o object) Identity() naming.Object { return o.id }
func (o object) Desired() launch.Desired { return o.desired }

func (o object) Reference() corev1.ObjectReference {
	return corev1.ObjectReference{APIVersion: "example.test/v1", Kind: string(o.id.Kind), Name: o.id.Name, UID: "uid-1"}
}

func (object) Template() launch.Template {
	return launch.Template{Image: inputs.Image, RunnerImage: "example.test/runner:1"}
}

func (o object) Files(context.Context) (map[string][]byte, error) {
	return map[string][]byte{"main.tf": []byte(`resource "terraform_data" "a" { input = "` + o.desired.InputsHash + `" }`)}, nil
}

// pass makes one pass over the object, which must take this action.
func (o object) pass(t *testing.T, l *launch.Launcher, want launch.Action) launch.Report {
	t.Helper()
	report, err := l.Pass(t.Context(), o)
	check(t, err)
	if report.Decision.Action != want {
		t.Fatalf("%s: decision = %+v, want %s", o.id.Name, report.Decision, want)
	}
	return report
}

// killedRun returns the command that runs the module of killed.tar.gz.
func (s *shell) killedRun(op string) string {
	return "captf-runner run --module killed --op " + op + " --providers " + tools.Mirror(s.t)
}

// inSecrets returns the flags that keep its state in the namespace "killed".
func (s *shell) inSecrets(server *kubetest.Server) string {
	return " --config killed --workdir work --result result --backend kubernetes --backend-config secret_suffix=killed" +
		" --backend-config namespace=killed --backend-config config_path=" + server.Kubeconfig(s.t, "killed", server.RunnerRules())
}

func encode(t *testing.T, v any) string {
	data, err := json.MarshalIndent(v, "", " ")
	check(t, err)
	return string(data) + "\n"
}

// configMapAccess returns the text of a kubeconfig for a provider that manages ConfigMaps in the namespace "killed".
func (s *shell) configMapAccess(server *kubetest.Server) string {
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}
	return string(read(s.t, server.Kubeconfig(s.t, "killed", []rbacv1.PolicyRule{rule})))
}

func (s *shell) create(server *kubetest.Server, namespace string) contents {
	client, ctx := server.Clientset(), s.t.Context()
	stored := decode[contents](s.t, read(s.t, s.path("objects.json")))
	for _, secret := range stored.Secrets {
		secret.ResourceVersion = ""
		_, err := client.CoreV1().Secrets(namespace).Create(ctx, &secret, metav1.CreateOptions{})
		check(s.t, err)
	}
	for _, lease := range stored.Leases {
		lease.ResourceVersion = ""
		_, err := client.CoordinationV1().Leases(namespace).Create(ctx, &lease, metav1.CreateOptions{})
		check(s.t, err)
	}
	for _, job := range stored.Jobs {
		// The API server derives these from the UID, which is a new one.
		job.ResourceVersion, job.Spec.Selector = "", nil
		delete(job.Spec.Template.Labels, "controller-uid")
		delete(job.Spec.Template.Labels, "batch.kubernetes.io/controller-uid")
		created, err := client.BatchV1().Jobs(namespace).Create(ctx, &job, metav1.CreateOptions{})
		check(s.t, err)
		created.Status = job.Status
		_, err = client.BatchV1().Jobs(namespace).UpdateStatus(ctx, created, metav1.UpdateOptions{})
		check(s.t, err)
	}
	return stored
}
