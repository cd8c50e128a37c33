//go:build matrix

package differential

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// site is where one side of a comparison deploys a module: a directory and a namespace.
type site struct {
	t         *testing.T
	module    module
	release   tools.Release
	base      string
	namespace string
	root      string       // the directory whose files are compared as those of the root; a Job has none
	backend   []string     // flags that both the runner and the runtime's init take
	log       bytes.Buffer // every command and its output
}

func newSite(t *testing.T, m module, release tools.Release) *site {
	server := kubetest.Shared(t)
	s := &site{t: t, module: m, release: release, base: t.TempDir(), namespace: server.Namespace(t)}
	s.backend = []string{
		"--backend-config=secret_suffix=state",
		"--backend-config=namespace=" + s.namespace,
		"--backend-config=config_path=" + server.Kubeconfig(t, s.namespace, server.RunnerRules()),
	}
	provider := []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps", "secrets"}, Verbs: []string{"*"}}}
	check(t, os.Symlink(server.Kubeconfig(t, s.namespace, provider), s.path("kubeconfig")))
	check(t, os.Mkdir(s.path("out"), 0o755))
	if m.Chunks > 1 {
		noise := make([]byte, 500_000)
		_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // never fails
		s.write("noise", string(noise))
	}
	s.extract("")
	s.script("setup.sh")
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.base, name) }

func (s *site) write(name, text string) {
	mode := os.FileMode(0o644)
	if strings.HasPrefix(text, "#!") {
		mode = 0o755
	}
	check(s.t, os.MkdirAll(filepath.Dir(s.path(name)), 0o755))
	check(s.t, os.WriteFile(s.path(name), []byte(text), mode))
}

// extract writes the module's files whose names start with prefix, without that prefix.
func (s *site) extract(prefix string) {
	expand := strings.NewReplacer("$BASE", s.base, "$NAMESPACE", s.namespace)
	for _, f := range s.module.files {
		if name, ok := strings.CutPrefix(f.Name, prefix); ok {
			s.write(name, expand.Replace(string(f.Data)))
		}
	}
}

// varFiles returns a flag for each file in vars.
func (s *site) varFiles() (flags []string) {
	paths, err := filepath.Glob(s.path("vars/*"))
	check(s.t, err)
	for _, path := range paths {
		flags = append(flags, "--var-file="+path)
	}
	return flags
}

// script runs a script of the module, if it has one of that name.
func (s *site) script(name string) {
	if !s.module.has(name) {
		return
	}
	env := []string{"KUBECTL=" + tools.Bin(s.t, "kubectl"), "KUBECONFIG=" + s.path("kubeconfig")}
	if _, code := s.exec(".", env, "sh", "-eu", name); code != 0 {
		s.t.Fatalf("%s failed:\n%s", name, &s.log)
	}
}

// exec runs a program in a directory of the site, with the environment of a container plus env.
func (s *site) exec(dir string, env []string, program string, args ...string) (stdout []byte, code int) {
	cmd := exec.CommandContext(s.t.Context(), program, args...)
	cmd.Dir = s.path(dir)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.base, "CLOUD_ZONE=north-1", "TF_VAR_ambient=set"}, env...)
	cmd.Stderr = &s.log
	fmt.Fprintln(&s.log, "$", cmd)
	stdout, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		check(s.t, err)
	}
	s.log.Write(stdout)
	return stdout, cmd.ProcessState.ExitCode()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
