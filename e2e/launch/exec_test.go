//go:build integration

package launch

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

const oneDisk = `resource "terraform_data" "disk" {}`

func TestExecEditsTheStateAfterABackup(t *testing.T) {
	eachRuntime(t, oneDisk, func(s *site) {
		s.launch(0, "apply --image mine --module DIR")
		s.launch(2, "exec -- destroy", "use the operation destroy")
		s.launch(2, "exec -- state rm -lock=false a.b", "always takes the lock")
		s.launch(2, "exec state list", "then --")
		s.launch(2, "exec -- state mv module.this.terraform_data.disk terraform_data.disk", "write module.this.terraform_data.disk")
		if len(s.ran) != 1 {
			s.Errorf("there were %d Jobs", len(s.ran))
		}

		secrets := s.client.CoreV1().Secrets(s.object.Namespace)
		base, err := secrets.Get(s.Context(), naming.StateSecret(naming.Suffix(s.object), 0), metav1.GetOptions{})
		s.check(err)
		metav1.SetMetaDataAnnotation(&base.ObjectMeta, state.AnnotationInputsHash, "of-a-controller")
		_, err = secrets.Update(s.Context(), base, metav1.UpdateOptions{})
		s.check(err)

		const moved = `module.this.terraform_data.disk["$$(HOME)"]`
		s.launch(0, "exec -- state mv module.this.terraform_data.disk "+moved, "to undo it")
		undo := regexp.MustCompile(`--backup \S+`).FindString(s.screen.String())
		if hash := s.state().InputsHash; hash != "of-a-controller" {
			s.Errorf("the inputs hash is %q", hash)
		}
		if s.launch(0, "exec -- state list"); !strings.Contains(s.log, moved) {
			s.Errorf("the log has no %s:\n%s", moved, s.log)
		}
		if before := s.unpacked(strings.TrimPrefix(undo, "--backup "), "tfstate"); !strings.Contains(before, `"disk"`) || strings.Contains(before, "HOME") {
			s.Errorf("the backup has\n%s", before)
		}
	})
}

// unpacked returns what a Secret has under a key, decompressed.
func (s *site) unpacked(name, key string) string {
	s.Helper()
	secret, err := s.client.CoreV1().Secrets(s.object.Namespace).Get(s.Context(), name, metav1.GetOptions{})
	s.check(err)
	z, err := gzip.NewReader(bytes.NewReader(secret.Data[key]))
	s.check(err)
	text, err := io.ReadAll(z)
	s.check(err)
	return string(text)
}

// allowOnSecrets limits what the pods may do with Secrets.
func (s *site) allowOnSecrets(verbs ...string) {
	server := kubetest.Shared(s.T)
	rules := server.RunnerRules()
	for i, rule := range rules {
		if rule.Resources[0] == "secrets" {
			rules[i].Verbs = verbs
		}
	}
	s.kubeconfig = server.Kubeconfig(s.T, s.object.Namespace, rules)
}

func TestExecBacksUpAnOwnBackendInItsJob(t *testing.T) {
	file := filepath.Join(t.TempDir(), "own.tfstate")
	s := newSite(t, tools.Runtimes(t)[1], oneDisk+"\nterraform {\n  backend \"local\" { path = \""+file+"\" }\n}")
	s.launch(0, "apply --image stock -f DIR")
	s.launch(0, "exec -- state rm terraform_data.disk")
	now, err := os.ReadFile(file)
	s.check(err)
	if before := s.unpacked(s.ran[1].Name+"-backup", "gzip"); !strings.Contains(before, `"disk"`) || strings.Contains(string(now), `"disk"`) {
		s.Errorf("the backup has\n%s\nand the state\n%s", before, now)
	}
}

func TestEditThatCannotBeSavedIsOnlyRepeated(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], oneDisk)
	s.launch(0, "apply --image stock -f DIR")
	full := s.kubeconfig
	s.allowOnSecrets("get", "list")
	s.launch(1, "exec -- state rm terraform_data.disk", "(rbac)")
	s.wantResources(1)
	s.kubeconfig = full
	s.launch(0, "exec -- state rm terraform_data.disk")
	s.wantResources(0)

	s.write("main.tf", `resource "terraform_data" "found" {}`)
	s.launch(1, "exec -- import terraform_data.found its-id", "does not exist in the configuration")
	s.launch(0, "exec -f DIR -- import terraform_data.found its-id")
	s.wantResources(1)
}

func TestLocalExecReplacesAProviderThatIsGone(t *testing.T) {
	eachRuntime(t, oneDisk, func(s *site) {
		mirror := "--providers=" + tools.Mirror(s)
		s.runner(0, "--op apply --local", mirror)
		said := s.runner(0, "--op exec --local", mirror, "--", "state", "replace-provider", "terraform.io/builtin/terraform", "localhost/gone/terraform")
		if !strings.Contains(said, "statesrv restore --data") {
			s.Errorf("the run does not name its backup:\n%s", said)
		}
		s.runner(0, "--op exec --local", mirror, "--", "state", "replace-provider", "localhost/gone/terraform", "terraform.io/builtin/terraform")
		s.runner(0, "--op drift --fail-on-drift --local", mirror)

		s.env = []string{"TF_WORKSPACE=other"}
		s.runner(4, "--op exec --local", "--", "state", "rm", "terraform_data.disk")
	})
}

func TestExecOfTheBareRunnerNeedsAPlaceForTheBackup(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], oneDisk)
	s.launch(0, "apply --image stock -f DIR")
	backups := s.TempDir()
	config, err := naming.BackendConfig(s.object)
	s.check(err)
	flags := []string{"--root", s.dir, "--workdir", s.TempDir(), "--result", filepath.Join(s.TempDir(), "result"), "--backend-config=config_path=" + s.kubeconfig}
	for _, setting := range config {
		if !strings.HasPrefix(setting, "in_cluster_config") {
			flags = append(flags, "--backend-config="+setting)
		}
	}
	s.runner(2, "--op exec", append(flags, "--", "taint", "terraform_data.disk")...)
	said := s.runner(0, "--op exec --rescue-dir "+backups, append(flags, "--", "taint", "terraform_data.disk")...)
	before, err := os.ReadFile(regexp.MustCompile(`/\S+\.backup`).FindString(said))
	if err != nil || !strings.Contains(string(before), `"disk"`) || strings.Contains(string(before), "tainted") {
		s.Errorf("the backup has %s, %v\n%s", before, err, said)
	}
	s.launch(0, "drift", "1 to replace")
}
