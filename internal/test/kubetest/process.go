package kubetest

import (
	"os/exec"
	"path/filepath"

	"github.com/captf/captf-runner/internal/test/child"
)

// spawn starts a program in a directory and writes its output to NAME.log there. The program does
// not inherit the environment, because etcd reads settings from it.
func spawn(dir, program string, args ...string) (*child.Process, error) {
	cmd := exec.Command(program, args...)
	// GOGC=400 trades memory for processor time, which the tests are short of.
	cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "GOGC=400"}
	return child.Start(cmd, filepath.Join(dir, filepath.Base(program)+".log"))
}
