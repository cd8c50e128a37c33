//go:build integration

package launch

import (
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// plainJob runs a Job that no launcher has made, with --stack and the shipped Role. It returns the pod's log. A code of
// -1 stands for a runner that is killed.
//
// It needs a user namespace, which Ubuntu gives only to root, and CI runs the integration tests without root. So with
// -short it fails outside the privileged tier, even on a machine that would allow the namespace.
func (s *site) plainJob(code int, op string, flags ...string) string {
	s.Helper()
	return s.plainJobOf(tools.Build(s, "./cmd/captf-runner"), code, op, flags...)
}

func (s *site) plainJobOf(runner string, code int, op string, flags ...string) string {
	s.Helper()
	if testing.Short() && !s.isPrivileged {
		s.Fatal("a plain Job needs root: move this test to plain_privileged_test.go, or list it in scripts/full-only.txt and run it with FULL=1")
	}
	pod := s.newPlainPod(op)
	dir := s.TempDir()
	filetest.Put(s.T, filepath.Join(dir, "key"), strings.Repeat("k", 32))
	server, err := url.Parse(kubetest.Shared(s).Config().Host)
	s.check(err)
	cmd := exec.CommandContext(s.Context(), "unshare", slices.Concat([]string{
		"--map-root-user", "--mount", "--uts", "sh", "-c", kubetest.AsPod, s.accountOf(pod), pod.Name,
		runner, "run", "--op", op, "--stack", s.object.Name, "--root", s.dir, "--bin", s.runtime,
		"--workdir", dir + "/work", "--result", dir + "/result", "--plan-key-file", dir + "/key",
	}, flags)...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "KUBERNETES_SERVICE_HOST=" + server.Hostname(), "KUBERNETES_SERVICE_PORT=" + server.Port()}, s.env...)
	var log strings.Builder
	cmd.Stdout, cmd.Stderr = &log, &log
	s.check(cmd.Start())
	if s.whileRunning != nil {
		s.whileRunning(cmd.Process)
	}
	_ = cmd.Wait() // the exit code tells
	s.log = log.String()
	pod.Status.Phase = corev1.PodFailed
	if cmd.ProcessState.Success() {
		pod.Status.Phase = corev1.PodSucceeded
	}
	_, err = s.client.CoreV1().Pods(pod.Namespace).UpdateStatus(s.Context(), pod, metav1.UpdateOptions{})
	s.check(err)
	if cmd.ProcessState.ExitCode() != code {
		s.Fatalf("a plain %s: exit %d, want %d\n%s", op, cmd.ProcessState.ExitCode(), code, s.log)
	}
	return s.log
}

// newPlainPod creates a Job and its pod.
func (s *site) newPlainPod(op string) *corev1.Pod {
	namespace := s.object.Namespace
	spec := corev1.PodSpec{ServiceAccountName: s.jobsAccount(), RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{Name: "main", Image: "stock"}}}
	job, err := s.client.BatchV1().Jobs(namespace).Create(s.Context(), &batchv1.Job{
		GenerateName: "plain-" + op + "-", Spec: batchv1.JobSpec{Template: corev1.PodTemplateSpec{Spec: spec}},
	}, metav1.CreateOptions{})
	s.check(err)
	s.ran = append(s.ran, *job)
	s.ownSecrets = append(s.ownSecrets, naming.PlanSecret(job.Name)) // docs/reference/stored.md has it, with the name of a launcher's Job
	var owners []metav1.OwnerReference
	if !s.podsLackJobs {
		owners = append(owners, *metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job")))
	}
	pod, err := s.client.CoreV1().Pods(namespace).Create(s.Context(), &corev1.Pod{
		Name: job.Name + "-pod", OwnerReferences: owners, Spec: spec,
	}, metav1.CreateOptions{})
	s.check(err)
	return pod
}

// jobsAccount returns the ServiceAccount of the site's kubeconfig, which has the shipped Role.
func (s *site) jobsAccount() string {
	config, err := clientcmd.BuildConfigFromFlags("", s.kubeconfig)
	s.check(err)
	review, err := kubernetes.NewForConfigOrDie(config).AuthenticationV1().SelfSubjectReviews().Create(s.Context(), &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
	s.check(err)
	return strings.TrimPrefix(review.Status.UserInfo.Username, "system:serviceaccount:"+s.object.Namespace+":")
}

// plainName matches the name of a plain Job. Its group is the name without the random end.
var plainName = regexp.MustCompile(`(plain-[a-z]+)-\w{5}\b`)

// accountOf returns the folder that a kubelet would mount into the pod.
func (s *site) accountOf(pod *corev1.Pod) string {
	bound := &authenticationv1.BoundObjectReference{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID}
	token, err := s.client.CoreV1().ServiceAccounts(pod.Namespace).CreateToken(s.Context(), pod.Spec.ServiceAccountName,
		&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{BoundObjectRef: bound}}, metav1.CreateOptions{})
	s.check(err)
	return filetest.Tree(s.T, map[string]string{"token": token.Status.Token, "namespace": pod.Namespace, "ca.crt": string(kubetest.Shared(s).Config().CAData)})
}
