package replay

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
)

func TestAccountOfProviders(t *testing.T) {
	for name, tt := range map[string]struct {
		cluster   rest.Config
		automount *bool
		address   string
		warns     bool
	}{
		"a port":              {cluster: rest.Config{Host: "https://[::1]:6443"}, address: "::1 6443"},
		"no port":             {cluster: rest.Config{Host: "https://api.example.test/"}, address: "api.example.test 443"},
		"a path":              {cluster: rest.Config{Host: "https://example.test/k8s/clusters/a"}, warns: true},
		"no TLS":              {cluster: rest.Config{Host: "http://127.0.0.1:8001"}, warns: true},
		"another server name": {cluster: rest.Config{Host: "https://example.test", TLSClientConfig: rest.TLSClientConfig{ServerName: "api"}}, warns: true},
		"a pod without one":   {cluster: rest.Config{Host: "https://example.test"}, automount: new(false)},
	} {
		r := Replay{job: &batchv1.Job{}, files: map[string][]byte{}, mounts: map[string]mount{}}
		r.pod.Spec = corev1.PodSpec{AutomountServiceAccountToken: tt.automount}
		if err := r.addAccount(&tt.cluster, "t0ken"); err != nil {
			t.Fatal(err)
		}
		address := strings.TrimSpace(r.service["KUBERNETES_SERVICE_HOST"] + " " + r.service["KUBERNETES_SERVICE_PORT"])
		if address != tt.address || (len(r.Missing) > 0) != tt.warns {
			t.Errorf("%s: the address is %q, and it lacks %q", name, address, r.Missing)
		}
		line := r.script("/folder")
		if strings.Contains(line, accountPath) != (tt.automount == nil) || strings.Contains(line, "t0ken") {
			t.Errorf("%s: %s", name, line)
		}
	}
}

func TestStackBehindAProxyUsesTheKubeconfig(t *testing.T) {
	r := Replay{job: &batchv1.Job{}, flags: []string{"--stack=demo"}}
	r.job.Namespace = "infra"
	err := r.useKubeconfig()
	got := strings.Join(r.flags, " ")
	if err != nil || strings.Contains(got, "--stack") || !strings.Contains(got, "namespace=infra --backend-config=config_path=/captf/access/kubeconfig") {
		t.Errorf("%s: %v", got, err)
	}
}
