//go:build privileged

package wrap

import (
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/tools"
)

// BenchmarkProvisioners compares a first apply of resources with provisioners with that of the bare runtime, whose
// state is in Secrets too.
func BenchmarkProvisioners(b *testing.B) {
	runner := tools.Build(b, "./cmd/captf-runner")
	const (
		slow    = 200 * time.Millisecond
		bare    = `sh -ec 'cd app; $TF init; $TF apply -auto-approve'`
		job     = `run --op=apply --root=app --stack=demo --bin=$RUNTIME --workdir=$HOME/work --result=$HOME/result`
		wrapped = "wrap -- " + bare
	)
	for _, row := range []struct {
		name, arguments      string
		resources, instances int
		provisioner          string
		write                time.Duration
	}{
		{"100-instant", job, 1, 100, "true", slow},
		{"100-instant-wrapped", wrapped, 1, 100, "true", slow},
		{"40-of-3s", job, 1, 40, "sleep 3", slow},
		{"1000-instant", job, 1, 1000, "true", 0},
		{"100-resources", job, 100, 1, "true", slow},
	} {
		var root strings.Builder
		for i := range row.resources {
			fmt.Fprintf(&root, "resource \"terraform_data\" \"r%d\" {\n  count = %d\n  provisioner \"local-exec\" { command = %q }\n}\n", i, row.instances, row.provisioner)
		}
		withBackend, repo := scriptRepo("kubernetes", root.String()), map[string]string{"app/main.tf": root.String()}
		if row.arguments == wrapped {
			repo = withBackend
		}
		for _, runtime := range tools.Runtimes(b) {
			b.Run(row.name+"/"+runtime.Name, func(b *testing.B) {
				seconds := func(repo map[string]string, command string) float64 {
					s := newSite(b, runtime, repo)
					s.isBare = true // the script names the runner
					s.env = append(s.env, "RUNTIME="+runtime.Path)
					s.delayWrites(row.write)
					return s.start("exec " + command).seconds()
				}
				var alone, through float64
				for b.Loop() {
					alone += seconds(withBackend, bare)
					through += seconds(repo, runner+" "+row.arguments)
				}
				b.ReportMetric(alone/float64(b.N), "bare-s")
				b.ReportMetric(through/alone, "ratio")
			})
		}
	}
}

// delayWrites lets the pods reach the API server through a proxy, in which each write takes this much longer.
func (s *site) delayWrites(delay time.Duration) {
	forward := s.server.Forward(s)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			time.Sleep(delay)
		}
		forward.ServeHTTP(w, r)
	}))
	s.Cleanup(proxy.Close)
	_, port, err := net.SplitHostPort(proxy.Listener.Addr().String())
	s.check(err)
	s.env = append(s.env, "KUBERNETES_SERVICE_PORT="+port)
	s.ca = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw})
}
