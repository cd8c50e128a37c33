package compat

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// diesAtPush is a runtime that kills the runner just before the state gets an import.
const diesAtPush = `#!/bin/sh
if [ "$1 $2" = "state push" ]; then kill -9 $PPID; exit 1; fi
exec terraform "$@"
`

// TestAdopted leaves the journal of an apply with checkpoints, which was killed before the answer to a create. Its retry
// has adopted the object by its name, and was killed too.
func TestAdopted(t *testing.T) {
	s, server := newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin"), kubetest.Shared(t)
	s.namespace(server, "killed")
	s.write("killed/main.tf", `
provider "kubernetes" { config_path = "kubeconfig" }
resource "kubernetes_config_map_v1" "named" {
  metadata {
    namespace = "killed"
    name      = "named"
  }
}
`)
	s.write("runtime", diesAtPush)
	check(t, os.Chmod(s.path("runtime"), 0o755))
	made, forward := make(chan struct{}), server.Forward(t)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || !strings.HasSuffix(r.URL.Path, "/configmaps") {
			forward.ServeHTTP(w, r)
			return
		}
		forward.ServeHTTP(httptest.NewRecorder(), r)
		close(made)
		<-r.Context().Done()
	}))
	defer proxy.Close()
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}
	s.write("killed/kubeconfig", string(read(t, kubetest.Redirect(t, server.Kubeconfig(t, "killed", []rbacv1.PolicyRule{rule}), proxy.URL, proxy.Certificate()))))

	apply := s.killedRun("apply") + s.inSecrets(server) + " --providers " + tools.Providers(t) + " --bin " + s.path("runtime")
	runner := s.command(apply)
	first := exec.Command("unshare", append([]string{"--pid", "--mount-proc", "--kill-child"}, runner.Args...)...)
	first.Dir, first.Env, first.Stdout, first.Stderr = runner.Dir, runner.Env, os.Stdout, os.Stderr
	check(t, first.Start())
	<-made
	time.Sleep(2 * time.Second)
	check(t, first.Process.Signal(syscall.SIGKILL))
	_ = first.Wait()
	time.Sleep(time.Second)

	s.dump("killed")
	lease := decode[contents](t, read(t, s.path("objects.json"))).Leases[0]
	lock := decode[struct{ ID string }](t, []byte(lease.Annotations["app.terraform.io/lock-info"]))
	s.run(-1, apply+" --adopt-by-name --search-delay 1ms --force-unlock "+lock.ID)
	s.ask("captf state recover -o json -n killed --suffix killed")
	s.dump("killed")
	s.pack("adopted.tar.gz", "killed/main.tf", "objects.json")
}
