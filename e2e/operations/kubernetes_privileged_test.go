//go:build privileged

package operations

import (
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// TestInCluster gives the runner what a pod has: the files of a ServiceAccount and the address of
// the API server, but no kubeconfig. Only the runner and its children see these files. The backend must ignore the
// variables that choose a kubeconfig for a provider.
func TestInCluster(t *testing.T) {
	harness.OnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		calls := f.Record(t)
		settings := withSetting(k, "namespace", "")
		i := slices.IndexFunc(settings.args, func(flag string) bool { return strings.HasPrefix(flag, "config_path=") })
		settings.args[i] = "in_cluster_config=true"
		f.Backend = settings
		k.Hold(t, harness.StaleID, "runner@gone")
		f.Env = append(f.Env, "KUBE_CONFIG_PATH=/missing", "KUBE_CONFIG_PATHS=/missing", "KUBE_CTX=missing", "KUBE_CTX_CLUSTER=missing", "KUBE_CTX_AUTH_INFO=missing")
		o := inPod(t, f, k, "apply", "--force-unlock", harness.StaleID, "--lock-timeout", "0", "--pass-env=KUBE_CONFIG_PATH*", "--pass-env=KUBE_CTX*")
		if o.Code != 0 {
			t.Fatalf("exit %d\n%s", o.Code, o)
		}
		harness.WantUnlock(t, o, result.OutcomeReleased) // the runner's own client works, too
		wantNamespace(t, calls, k)
	})
}

// inPod runs an operation in a mount namespace that has the files of a ServiceAccount where a pod has them.
func inPod(t *testing.T, f *harness.Fixture, k *harness.Kubernetes, op string, flags ...string) harness.Outcome {
	t.Helper()
	api, err := url.Parse(k.Server.Config().Host)
	if err != nil {
		t.Fatal(err)
	}
	host, port, err := net.SplitHostPort(api.Host)
	if err != nil {
		t.Fatal(err)
	}
	run := f.Command(t.Context(), op, flags...)
	const mount = `mount -t tmpfs none /run && mkdir -p /var/run/secrets/kubernetes.io && ln -s "$0" /var/run/secrets/kubernetes.io/serviceaccount && exec "$@"`
	account := k.Server.ServiceAccountDir(t, k.Object.Namespace, k.Server.RunnerRules())
	run.Args = append([]string{"sh", "-c", mount, account}, run.Args...)
	run.Path = "/bin/sh"
	run.Env = append(slices.Clone(run.Env), "KUBERNETES_SERVICE_HOST="+host, "KUBERNETES_SERVICE_PORT="+port)
	self := func(id int) []syscall.SysProcIDMap { return []syscall.SysProcIDMap{{HostID: id, Size: 1}} }
	run.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS, UidMappings: self(os.Getuid()), GidMappings: self(os.Getgid()),
	}
	return f.Finish(t, t.Context(), run)
}
