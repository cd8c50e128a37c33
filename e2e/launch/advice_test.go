//go:build integration

package launch

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestFailedApplySaysOnlyWhatIsNeeded(t *testing.T) {
	eachRuntime(t, `resource "terraform_data" "a" { input = var.misspelt }`, func(s *site) {
		const flags = " --image stock -f DIR"
		s.launch(1, "apply"+flags)
		_, closing, _ := strings.Cut(s.screen.String(), "apply: Failed (config): ")
		if !strings.Contains(closing, "misspelt") || strings.Count(closing, "\n") != 1 {
			s.Errorf("want one closing line after a typo:\n%s", s.screen)
		}
		attach := func(log string) string {
			out, _ := exec.CommandContext(s.Context(), tools.Build(s, "./cmd/captf"), "launch", "attach", s.ran[0].Name,
				"-n", s.object.Namespace, "--kubeconfig", s.accessWithLog(log)).CombinedOutput()
			return string(out)
		}
		const ending = "variable \"misspelt\" {} block.\napply: Failed (config): correct the module or its inputs\n"
		if screen := attach(s.log); !strings.HasSuffix(screen, ending) {
			s.Errorf("want the runtime's error, and one closing line:\n%s", screen)
		}
		const stop = `level=WARN msg="asked to stop"` + "\n"
		if screen := attach(stop + s.log); !strings.Contains(screen, "does not go on by itself, because the run has failed") {
			s.Errorf("a person expects a retry after a stop:\n%s", screen)
		}

		s.write("main.tf", `resource "terraform_data" "a" {
  provisioner "local-exec" { command = "false" }
}`)
		s.launch(1, "apply"+flags+" --approve "+s.launch(0, "plan"+flags), "has left terraform_data.a tainted, so the same command will stop")
		if strings.Contains(s.screen.String(), "by itself") {
			s.Errorf("nobody expects a retry:\n%s", s.screen)
		}
	})
}

func TestAdviceNamesNoFlagOfTheRunner(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], `resource "terraform_data" "a" {}`)
	s.env = []string{"CAPTF_PROVIDERS=" + filepath.Join(s.dir, "main.tf")}
	s.launch(1, "plan --image stock -f DIR", "make it a filesystem mirror")
	said := s.screen.String()
	s.env = nil
	s.runtime = filepath.Join(s.dir, "missing")
	s.launch(1, "plan --image stock -f DIR", "name another image with --image")
	said += s.screen.String()
	for _, flag := range []string{"--providers", "--bin"} {
		if strings.Contains(said, flag) {
			t.Errorf("captf has no flag %s:\n%s", flag, said)
		}
	}
}

// accessWithLog returns a kubeconfig for an API server on which every pod has this log.
func (s *site) accessWithLog(log string) string {
	server := kubetest.Shared(s)
	forward := server.Forward(s)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/log") {
			_, _ = io.WriteString(w, log)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	s.Cleanup(proxy.Close)
	access := server.Kubeconfig(s, s.object.Namespace, kubetest.ManifestRules(s, "launch.yaml")["captf-launch"])
	return kubetest.Redirect(s, access, proxy.URL, proxy.Certificate())
}
