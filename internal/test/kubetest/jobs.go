package kubetest

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// StartWithJobController is [Start] with the real Job controller, which creates the pods of Jobs and sets their
// status. There is still no kubelet. Such a server cannot be shared with tests that play the controller themselves.
func StartWithJobController(tb testing.TB) *Server {
	tb.Helper()
	s := Start(tb)
	s.RunController(tb, "job")
	return s
}

// RunController runs one controller of kube-controller-manager, such as garbagecollector, until the test ends. Do not
// call it on a shared server.
func (s *Server) RunController(tb testing.TB, name string) {
	tb.Helper()
	controller, err := spawn(s.dir, tools.Bin(tb, "kube-controller-manager"),
		"--kubeconfig="+s.AdminKubeconfig(tb, ""), "--controllers="+name, "--leader-elect=false", "--secure-port=0")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := controller.Died(); err != nil {
			tb.Error(err)
		}
		controller.Kill()
	})
}
