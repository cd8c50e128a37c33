//go:build matrix

package compat

import (
	"bytes"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestReceipt recovers an object that only a receipt in the journal of 8c875b8 names.
func TestReceipt(t *testing.T) {
	s, server := unpack(t, "receipt.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "tofu"))
	s.namespace(server, "killed")
	lock := decode[struct{ ID string }](t, []byte(s.create(server, "killed").Leases[0].Annotations["app.terraform.io/lock-info"]))
	made := decode[corev1.ConfigMap](t, read(t, s.path("made.json")))
	made.ResourceVersion = ""
	again, err := server.Clientset().CoreV1().ConfigMaps("killed").Create(t.Context(), &made, metav1.CreateOptions{})
	check(t, err)

	// The receipt also has the object's UID, which the API server has chosen anew.
	secrets := server.Clientset().CoreV1().Secrets("killed")
	journal, err := secrets.Get(t.Context(), "captf-journal-killed", metav1.GetOptions{})
	check(t, err)
	journal.Data["journal"] = bytes.ReplaceAll(journal.Data["journal"], []byte(made.UID), []byte(again.UID))
	_, err = secrets.Update(t.Context(), journal, metav1.UpdateOptions{})
	check(t, err)

	s.write("killed/kubeconfig", s.configMapAccess(server))

	s.run(0, s.killedRun("recover")+s.inSecrets(server)+" --search-delay 1ms --providers "+tools.Providers(t)+" --force-unlock "+lock.ID)
	r, err := result.Decode(read(t, s.path("result")))
	check(t, err)
	if r.Recovery == nil || r.Recovery.Found != 1 {
		t.Errorf("recovery = %+v, want one object found", r.Recovery)
	}
}
