package kubetest

import (
	"testing"

	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/captf/captf-runner/internal/test/tools"
)

// StartWithJobController is [Start] with the real Job controller, which creates the pods of Jobs and sets their
// status. There is still no kubelet. Such a server cannot be shared with tests that play the controller themselves.
func StartWithJobController(tb testing.TB) *Server {
	tb.Helper()
	s := Start(tb)
	kubeconfig := s.kubeconfig(tb, "", &clientcmdapi.AuthInfo{ClientCertificateData: s.pki.admin, ClientKeyData: s.pki.adminKey})
	controller, err := spawn(s.dir, tools.Bin(tb, "kube-controller-manager"),
		"--kubeconfig="+kubeconfig, "--controllers=job", "--leader-elect=false", "--secure-port=0")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := controller.Died(); err != nil {
			tb.Error(err)
		}
		controller.Kill()
	})
	return s
}
