//go:build e2e

package cluster

import (
	"context"
	"net"
	"os/exec"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/pki"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestStatesrvDeployment stores a state through the Service, and reads it from new pods.
func TestStatesrvDeployment(t *testing.T) {
	t.Parallel()
	namespace := newSubject(t, "").object.Namespace
	in := func(args ...string) string { return kubectl(t, append([]string{"-n", namespace}, args...)...) }
	in("apply", "-f", deploy(t, "statesrv", "kubernetes.yaml"))
	ip := in("get", "service", "statesrv", "-o", "jsonpath={.spec.clusterIP}")

	ca, err := pki.New("test")
	if err != nil {
		t.Fatal(err)
	}
	template := pki.Serving("statesrv")
	template.IPAddresses = []net.IP{net.ParseIP(ip)}
	cert, key, err := ca.Issue(template)
	if err != nil {
		t.Fatal(err)
	}
	// The Service reaches a pod a moment after that is ready.
	statesrv := func(stdin string, args ...string) (out []byte) {
		poll(t, "statesrv "+args[0], func(ctx context.Context) (bool, error) {
			cmd := exec.CommandContext(ctx, tools.Build(t, "./cmd/statesrv"), args...)
			cmd.Env = []string{"STATESRV_USERNAME=ann", "STATESRV_PASSWORD=pw", "TF_HTTP_CLIENT_CA_CERTIFICATE_PEM=" + string(ca.PEM())}
			cmd.Stdin, cmd.Stderr = strings.NewReader(stdin), t.Output()
			out, err = cmd.Output()
			return err == nil, nil
		})
		return out
	}
	in("create", "secret", "generic", "statesrv-tls", "--from-literal=tls.crt="+string(cert), "--from-literal=tls.key="+string(key))
	in("create", "secret", "generic", "statesrv-users", "--from-literal=users="+string(statesrv("pw", "hash-password", "--user", "ann")))
	ready := func() { in("rollout", "status", "deployment/statesrv", "--timeout", limit.String()) }
	ready()

	const state = `{"version":4,"serial":1,"lineage":"l"}`
	address := "https://" + ip + "/states/prod"
	statesrv(state, "push", address, "-")
	in("delete", "pods", "--all")
	ready()
	if got := statesrv("", "pull", address); string(got) != state {
		t.Errorf("pulled %q", got)
	}
}
