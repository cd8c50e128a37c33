//go:build integration

package launch

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// failSaves makes the API server answer the next n writes of the state with this error.
func (s *site) failSaves(n int32, answer *apierrors.StatusError) {
	status := answer.Status()
	status.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
	forward := kubetest.Shared(s).Forward(s)
	var saves atomic.Int32
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isSave := r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/secrets/tfstate-")
		if !isSave || saves.Add(1) > n {
			forward.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(int(status.Code))
		_ = json.NewEncoder(w).Encode(status)
	}))
	s.Cleanup(proxy.Close)
	s.kubeconfig = kubetest.Redirect(s, s.kubeconfig, proxy.URL, proxy.Certificate())
}

func TestLaunchGoesOnAfterATransientErrorAtACheckpoint(t *testing.T) {
	t.Parallel()
	for _, runtime := range tools.Runtimes(t) {
		t.Run(runtime.Name, func(t *testing.T) {
			s := newSite(t, runtime, "")
			world := s.newWorld(`
variable "round" {}
resource "terraform_data" "first" { triggers_replace = var.round }
resource "terraform_data" "last" {
  triggers_replace = terraform_data.first.id
  provisioner "local-exec" { command = "printf ${var.round} >>WORLD/log" }
}`)
			approved := func(round string) string {
				flags := " --image stock -f DIR --var round=" + round
				return "apply" + flags + " --approve " + s.launch(0, "plan"+flags)
			}
			apply := approved("1")
			s.failSaves(2, apierrors.NewTimeoutError("request did not complete within the allotted timeout", 0)) // also the last save
			s.launch(0, apply, "retry 1 of 3")

			apply = approved("2")
			s.failSaves(1, apierrors.NewInternalError(errors.New("failed calling webhook"))) // between a delete and its create
			s.launch(0, apply, "retry 1 of 3")
			s.wantResources(2)

			s.failSaves(1, apierrors.NewForbidden(corev1.Resource("secrets"), "tfstate", errors.New("exceeded quota: q")))
			s.launch(1, "apply -f DIR --var round=3", "Remove the cause")
			log, _ := os.ReadFile(filepath.Join(world, "log"))
			if string(log) != "12" {
				t.Errorf("the provisioner has run in the rounds %q, want once in each that has succeeded", log)
			}
		})
	}
}
