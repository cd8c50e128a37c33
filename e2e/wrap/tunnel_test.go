//go:build privileged

package wrap

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// serveTunnels returns two addresses. For as long as a connection to the first is open, the second leads to the API server.
func (s *site) serveTunnels() (control, tunnel string) {
	api, err := url.Parse(s.server.Config().Host)
	s.check(err)
	opener, err := net.Listen("tcp", "127.0.0.1:0")
	s.check(err)
	s.Cleanup(func() { opener.Close() })
	tunnel = kubetest.FreeAddress(s)
	forward := func(entry net.Listener) {
		for near, err := entry.Accept(); err == nil; near, err = entry.Accept() {
			if far, err := net.Dial("tcp", api.Host); err == nil {
				go func() { _, _ = io.Copy(far, near); far.Close() }()
				go func() { _, _ = io.Copy(near, far); near.Close() }()
			}
		}
	}
	go func() {
		for holder, err := opener.Accept(); err == nil; holder, err = opener.Accept() {
			if entry, err := net.Listen("tcp", tunnel); err == nil {
				go forward(entry)
				fmt.Fprintln(holder, "open")
				_, _ = io.Copy(io.Discard, holder)
				entry.Close()
			}
			holder.Close()
		}
	}()
	return opener.Addr().String(), tunnel
}

// A data source opens a tunnel that ends with its runtime, so the bare apply works, and that of a saved plan does not.
func TestRunThatPlansForItsDiffNamesTheWayAroundATunnel(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.AnyRuntime(t), nil)
	s.useMirror(tools.Providers(t))
	s.grantAll()
	s.isBare = true
	control, tunnel := s.serveTunnels()
	s.repo = map[string]string{"app/main.tf": fmt.Sprintf(`
		variable "name" {}
		locals { account = "/var/run/secrets/kubernetes.io/serviceaccount" }
		data "external" "tunnel" {
		  program = ["bash", "-c", <<-END
		    exec 3<>/dev/tcp/%s; read -u 3; runtime=$(cut -d' ' -f4 /proc/$PPID/stat)
		    tail --pid=$runtime -s 0.05 -f /dev/null >/dev/null 2>&1 &
		    echo '{"host": "https://%s"}'
		  END
		  ]
		}
		provider "kubernetes" {
		  host                   = data.external.tunnel.result.host
		  token                  = file("${local.account}/token")
		  cluster_ca_certificate = file("${local.account}/ca.crt")
		}
		resource "kubernetes_config_map_v1" "behind" {
		  metadata {
		    name      = var.name
		    namespace = file("${local.account}/namespace")
		  }
		}`, strings.Replace(control, ":", "/", 1), tunnel)}
	s.run(0, "cd app; $TF init; $TF apply -auto-approve -var name=bare")
	// The temporary folder does not exist, which a dry run has to get around too.
	run := "TMPDIR=/missing " + tools.Build(t, "./cmd/captf-runner") +
		" run --op=apply --bin=$TF --root=app --workdir=$HOME/work --result=$HOME/result --stack=app --var name=run --cli-config=$TF_CLI_CONFIG_FILE"
	s.run(0, run+` --dry-run; [ -z "$(ls -A $HOME/work)" ]`)
	s.run(1, run+" --keep-diff").says("connection refused", "with --keep-diff=false")
	s.run(0, run+" --keep-diff=false")
}
