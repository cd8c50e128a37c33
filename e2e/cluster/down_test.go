//go:build e2e

package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// The script has a network, a /run and cgroups of its own, so it cannot reach the cluster of the other tests.
const downWithoutFolder = `
mount -t tmpfs none /run
mount -t tmpfs none /sys/fs/cgroup
ip netns add captf-e2e
ip link add captf-e2e type veth peer name eth0 netns captf-e2e
nsenter --net=/run/netns/captf-e2e sleep 600 &
until [ -n "$(ip netns pids captf-e2e)" ]; do kill -0 $!; sleep 0.05; done

"$0" down
test -e /run/netns/captf-e2e
ip link show captf-e2e

kill $!
wait
"$0" down
test ! -e /run/netns/captf-e2e
! ip link show captf-e2e
`

func TestDownRemovesAnotherClusterOnlyIfItIsDead(t *testing.T) {
	t.Parallel()
	script := filepath.Join(tools.Root(t), "scripts", "cluster.sh")
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--kill-child", "--mount-proc", "bash", "-exc", downWithoutFolder, script)
	cmd.Env = append(os.Environ(), "CAPTF_CLUSTER_DIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
