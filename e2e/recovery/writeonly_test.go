//go:build matrix

package recovery

import (
	"bytes"
	"encoding/base64"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestWriteOnlyDataStayOutOfTheState(t *testing.T) {
	const word = "made-up-write-only-word"
	const root = `
resource "kubernetes_secret_v1" "text" {
  metadata {
    namespace = local.namespace
    name      = "text"
  }
  data_wo          = { word = "` + word + `" }
  data_wo_revision = 1
}
resource "kubernetes_secret_v1" "binary" {
  metadata {
    namespace = local.namespace
    name      = "binary"
  }
  binary_data_wo          = { word = base64encode("` + word + `") }
  binary_data_wo_revision = 1
}`
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for _, hasProof := range tools.Sample(t, []bool{true, false}) {
			s := newSite(t, runtime, root)
			const secrets = "kubernetes_secret_v1.text, kubernetes_secret_v1.binary"
			s.killAt(t, secrets)
			flags := []string{"--target", "kubernetes_secret_v1.text", "--target", "kubernetes_secret_v1.binary"}
			want := result.Changes{Change: 2} // the values are sent again
			if hasProof {
				s.Write(t, "slow.tf", slowAfter(secrets))
				want = result.Changes{}
			}
			harness.WantChanges(t, s.Must(t, 0, "apply", s.nextJob(t, flags...)...), want)
			if state := s.kube.State(t); bytes.Contains(state, []byte(word)) || bytes.Contains(state, []byte(base64.StdEncoding.EncodeToString([]byte(word)))) {
				t.Errorf("the state has the secret:\n%s", state)
			}
			for _, name := range []string{"text", "binary"} {
				secret, err := s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).Get(t.Context(), name, metav1.GetOptions{})
				if err != nil || string(secret.Data["word"]) != word {
					t.Errorf("%s has %q: %v", name, secret.Data, err)
				}
			}
		}
	})
}
