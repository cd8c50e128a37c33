//go:build integration

package restart_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/kube/restart"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

// A command that begins while the server starts has seen no outage: its first answer is the refusal.
func TestClientThatBeginsDuringARealRestart(t *testing.T) {
	api := kubetest.Start(t)
	namespace := api.Namespace(t)
	config, err := clientcmd.BuildConfigFromFlags("", api.Kubeconfig(t, namespace, api.RunnerRules()))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	list := func(wrap func(http.RoundTripper) http.RoundTripper) error {
		own := rest.CopyConfig(config)
		own.Wrap(wrap)
		for { // a command that gets no answer fails, and its user starts a new one
			_, err := kubernetes.NewForConfigOrDie(own).CoreV1().Secrets(namespace).List(ctx, metav1.ListOptions{})
			if _, isAnswer := errors.AsType[*apierrors.StatusError](err); err == nil || isAnswer || ctx.Err() != nil {
				return err
			}
			time.Sleep(20 * time.Millisecond)
		}
	}

	for range 100 { // with much to load, the server refuses for longer
		ballast := &rbacv1.Role{GenerateName: "ballast-", Rules: slices.Repeat(api.RunnerRules(), 300)}
		if _, err := api.Clientset().RbacV1().Roles(namespace).Create(t.Context(), ballast, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	api.StopAPI()
	var clients sync.WaitGroup
	defer clients.Wait()
	clients.Go(func() { t.Log("without the wrapper:", list(nil)) }) // a quick start refuses nothing
	clients.Go(func() {
		if err := list(restart.Outlast); err != nil {
			t.Error(err)
		}
	})
	if err := api.StartAPI(); err != nil {
		t.Fatal(err)
	}
}
