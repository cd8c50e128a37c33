//go:build integration

package resume

import (
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// The first handover does not name the provisioner yet, so a launcher that went by it would run that again.
func TestNothingChangesBesideAnOutdatedHandover(t *testing.T) {
	t.Parallel()
	f, k, faults := harness.FaultyCluster(t, tools.EitherRuntime(t)[0])
	s := siteOf(t, f, provisioned)
	name := handover.SecretName("job")
	flags := []string{"--keep-handover", "--job-name=job", "--job-uid=uid"}
	deny := func(methods ...string) {
		faults.Harms(harness.When(func(r *http.Request) bool {
			return strings.HasSuffix(r.URL.Path, name) && slices.Contains(methods, r.Method)
		}, harness.Fails))
	}

	deny(http.MethodPut, http.MethodDelete)
	refusal := s.run(result.ExitRetry, "apply", flags...)
	if !strings.Contains(refusal.Stderr, "could not record how to go on") {
		t.Errorf("the run does not say why it has stopped\n%s", refusal)
	}
	s.wantCalls()

	deny(http.MethodPut)
	reached, open := s.Hold(t, "before-create-vm")
	defer open()
	l := s.Start(t, "apply", flags...)
	reached(l)
	_, err := k.Server.Clientset().CoreV1().Secrets(k.Object.Namespace).Get(t.Context(), name, metav1.GetOptions{})
	if !apierrors.IsNotFound(err) {
		t.Errorf("the apply has begun, and the outdated handover is not gone (error: %v)", err)
	}
	s.end(l, syscall.SIGTERM)
}
