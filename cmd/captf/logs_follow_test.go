//go:build integration

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/naming"
)

// The API server has no kubelet, so a proxy serves the log. The Job moves on only after captf has found no pod.
func TestLogsFollow(t *testing.T) {
	t.Parallel()
	server := kubetest.Shared(t)
	client := server.Clientset()
	namespace := server.Namespace(t)
	address, err := url.Parse(server.Config().Host)
	check(t, err)
	proxy := httputil.NewSingleHostReverseProxy(address)
	proxy.Transport, err = rest.TransportFor(server.Config())
	check(t, err)
	next := make(chan func() error, 1)
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/pods/started/log") && r.FormValue("follow") == "true" {
			_, _ = io.WriteString(w, "one\x1b[2J\ntwo")
			return
		}
		proxy.ServeHTTP(w, r)
		seeksPod := strings.HasSuffix(r.URL.Path, "/pods") && strings.HasPrefix(r.FormValue("labelSelector"), batchv1.JobNameLabel)
		if seeksPod && len(next) > 0 {
			moveOn := <-next
			if err := moveOn(); err != nil {
				t.Error(err)
			}
		}
	}))
	defer front.Close()
	follow := func(stack string, moveOn func(job string) error) ended {
		launched := admin(t).run(t, "launch", "plan", stack, "-n", namespace, "--image", "m", "--detach")
		launched.want(t, 0)
		next <- func() error { return moveOn(strings.TrimSpace(launched.out)) }
		return program{}.run(t, "logs", stack, "-f", "-n", namespace, "--server", front.URL)
	}

	follow("starts", func(job string) error {
		pods := client.CoreV1().Pods(namespace)
		pod, err := pods.Create(t.Context(), &corev1.Pod{
			Name: "started", Labels: map[string]string{batchv1.JobNameLabel: job},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "runner", Image: "m"}}},
		}, metav1.CreateOptions{})
		if err != nil {
			return err
		}
		pod.Status.Phase = corev1.PodRunning
		_, err = pods.UpdateStatus(t.Context(), pod, metav1.UpdateOptions{})
		return err
	}).want(t, 0, "waiting for the pod", "one?[2J\ntwo\n")

	follow("ends", func(job string) error {
		return jobtest.Kubelet{Client: client, Object: naming.Object{Namespace: namespace}}.Run(t.Context(), job, jobtest.Failed)
	}).want(t, 1, "waiting for the pod", "has no saved log")
}
