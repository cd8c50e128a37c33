//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/result"
)

// The tests of e2e/cluster run the script.
func TestDebugTakesWhatThePodHad(t *testing.T) {
	t.Parallel()
	server, ctx := kubetest.Shared(t), t.Context()
	client, namespace := server.Clientset(), server.Namespace(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	meta := metav1.ObjectMeta{Name: "own"}
	_, err := client.CoreV1().ServiceAccounts(namespace).Create(ctx, &corev1.ServiceAccount{ObjectMeta: meta}, metav1.CreateOptions{})
	check(err)
	job := &batchv1.Job{ObjectMeta: meta}
	job.Spec.Template.Spec = corev1.PodSpec{
		ServiceAccountName: "own", RestartPolicy: corev1.RestartPolicyNever,
		Volumes: []corev1.Volume{{Name: "claim", PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "c"}}},
		Containers: []corev1.Container{{
			Name: "main", Image: "image", Args: []string{"run", "--op=apply", "--stack=demo", "--root=git::https://example.test/r.git//env?ref=main"},
			VolumeMounts: []corev1.VolumeMount{{Name: "claim", MountPath: "/data"}},
		}},
	}
	job, err = client.BatchV1().Jobs(namespace).Create(ctx, job, metav1.CreateOptions{})
	check(err)
	p := program{
		kubeconfig: server.Kubeconfig(t, namespace, rules("secrets get,list; configmaps get,list; jobs get,list; pods get,list; leases list; serviceaccounts/token create")),
		env:        []string{"TMPDIR=" + t.TempDir()},
	}
	p.run(t, "debug", "job/own").want(t, 0, "webhooks", "fetches today's", "/work/root/env")
	p.run(t, "debug", "job/own", "--", "--root=/data/env").want(t, 2, "-v FOLDER:/data")
	p.run(t, "debug", "job/own", "-v", "/:/data", "--", "--root=/data/env").want(t, 0, "edit the root in /env")
	p.run(t, "debug", "job/own", "-v", "/nowhere:/data").want(t, 2, "no such file")
	p.run(t, "debug", "job/own", "--", "sh").want(t, 2, "only flags")
	p.run(t, "debug", "demo").want(t, 1, "job/NAME")
	p.run(t, "debug", "job.batch/own", "--pod").want(t, 0, "kind: Pod", "exec -it debug-own -c main", "claim c,")
	p.run(t, "debug", "job/own", "--pod", "-v", "/:/data").want(t, 2, "are for docker")
	p.run(t, "debug", "job/own", "--keep", "main").want(t, 2, "--keep needs --pod")
	p.run(t, "debug", "pod/own").want(t, 1, "not found")

	pod := &corev1.Pod{Name: "own", Labels: job.Spec.Template.Labels, Spec: job.Spec.Template.Spec}
	identity := []corev1.VolumeProjection{{ServiceAccountToken: &corev1.ServiceAccountTokenProjection{Audience: "cloud", Path: "token"}}}
	pod.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{Sources: identity}}
	pod, err = client.CoreV1().Pods(namespace).Create(ctx, pod, metav1.CreateOptions{})
	check(err)
	commit := strings.Repeat("c0", 20)
	left := result.EncodeMax(&result.Result{Version: result.Version, Op: "apply", Commit: commit, Error: &result.Error{Kind: result.KindStep, Tail: "no quota"}}, result.MaxSize)
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: string(left)}}}}
	_, err = client.CoreV1().Pods(namespace).UpdateStatus(ctx, pod, metav1.UpdateOptions{})
	check(err)
	p.run(t, "debug", "pods/own").want(t, 0, "no quota")
	p.run(t, "debug", "pod/own", "--pod").want(t, 2, "are for docker")
	p.run(t, "debug", "job/own", "--pod").want(t, 0, "no quota", "ref="+commit, "claimName: c")
	e := p.run(t, "debug", "job/own")
	e.want(t, 0, "no quota")
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(filepath.Dir(e.out), name))
		check(err)
		return string(text)
	}
	if all := read("run") + read("job.env"); !strings.Contains(all, "ref="+commit) || strings.Contains(all, "ref=main") {
		t.Errorf("the root is not at the run's commit:\n%s", all)
	}
	review := &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: read("volumes/claim/token"), Audiences: []string{"cloud"}}}
	review, err = client.AuthenticationV1().TokenReviews().Create(ctx, review, metav1.CreateOptions{})
	if err != nil || !review.Status.Authenticated {
		t.Errorf("the token is not for its audience: %+v, %v", review.Status, err)
	}
}
