//go:build integration

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
)

// If the output could not be written, the command fails.
func TestFullOutput(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	c.Put(t, statetest.Gzip([]byte(document(7))))
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer full.Close()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"doctor tm/worker-0", "state show tm/worker-0", "lock show tm/worker-0", "state pull tm/worker-0", "state ls", "version"} {
		cmd := exec.CommandContext(t.Context(), self, strings.Fields(command)...)
		cmd.Env = []string{asProgram + "=1", "HOME=" + t.TempDir(), "KUBECONFIG=" + operator(t, c).kubeconfig}
		var said strings.Builder
		cmd.Stdout, cmd.Stderr = full, &said
		if err := cmd.Run(); err == nil || cmd.ProcessState.ExitCode() != cmdline.ExitFailed || !strings.Contains(said.String(), "no space left on device") {
			t.Errorf("%s: %v, and it says %q; want exit code 1 and the reason", command, err, said.String())
		}
	}
}
