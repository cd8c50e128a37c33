//go:build e2e

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// personID is a user whom neither this machine nor any image knows.
const personID = 4321

// person is somebody at a laptop: not root, but with captf, kubectl, a kubeconfig and the right to use docker.
type person struct{ home string }

func newPerson(t *testing.T) person {
	t.Helper()
	p := person{filetest.PublicDir(t)}
	const install = `mkdir "$0/bin"; cp "$1" "$0/bin/captf"; cp "$2" "$0/bin/kubectl"; cp "$3" "$0/kubeconfig"; cp -r "$4" "$0/deploy"; chown -R "$5" "$0"`
	cmd := exec.Command("sh", "-ec", install, p.home, tools.Build(t, "./cmd/captf"), tools.Bin(t, "kubectl"), kubeconfig(t), deploy(t), fmt.Sprint(personID))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return p
}

// runs makes cmd a command of the person.
func (p person) runs(t *testing.T, cmd *exec.Cmd) *exec.Cmd {
	t.Helper()
	host := os.Getenv("CAPTF_DOCKER_HOST")
	socket, err := os.Stat(strings.TrimPrefix(host, "unix://"))
	if err != nil {
		t.Fatalf("CAPTF_DOCKER_HOST: %v: use make e2e, or what scripts/docker.sh up prints", err)
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: personID, Gid: personID, Groups: []uint32{socket.Sys().(*syscall.Stat_t).Gid}}}
	cmd.Dir, cmd.Env = p.home, []string{
		"HOME=" + p.home, "TMPDIR=" + p.home, "PATH=" + p.home + "/bin:/usr/bin:/bin", "KUBECONFIG=" + p.home + "/kubeconfig", "DOCKER_HOST=" + host,
	}
	return cmd
}

// put writes a file as the person, and returns its path.
func (p person) put(t *testing.T, name, text string) string {
	t.Helper()
	if !filepath.IsAbs(name) {
		name = filepath.Join(p.home, name)
	}
	if out, err := p.runs(t, exec.Command("sh", "-ec", `mkdir -p "${0%/*}"; printf %s "$1" >"$0"`, name, text)).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return name
}
