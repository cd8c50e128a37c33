//go:build e2e

package cluster

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/pki"
	"github.com/captf/captf-runner/internal/test/tools"
)

// machineIP is this machine's end of the link that scripts/cluster.sh makes to the node, where pods reach the servers of a test.
const machineIP = "10.243.0.1"

const stockRoot = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "terraform_data" "shell" {
  provisioner "local-exec" { command = "echo $(id -un) of $(jq -Rr . /team/name) >said" }
}
resource "probe_file" "said" {
  path       = "/captf/work/said"
  content    = file(terraform_data.shell.id == "" ? "" : "said")
}
output "said" { value = trimspace(probe_file.said.content) }
`

// stockPatch mounts the test's CA, and a label that it gives to the pod.
const stockPatch = `
spec:
  template:
    metadata:
      labels: {team: infra}
    spec:
      nodeSelector: {kubernetes.io/hostname: node0}
      tolerations: [{key: dedicated, operator: Exists}]
      containers:
        - name: runner
          env: [{name: SSL_CERT_FILE, value: /login/ca}, {name: GIT_SSL_CAINFO, value: /login/ca}]
          resources: {limits: {ephemeral-storage: 1Gi}}
          volumeMounts: [{name: login, mountPath: /login}, {name: team, mountPath: /team}]
      volumes:
        - {name: work, emptyDir: {sizeLimit: 1Gi}}
        - {name: login, secret: {secretName: login}}
        - {name: team, downwardAPI: {items: [{path: name, fieldRef: {fieldPath: "metadata.labels['team']"}}]}}
`

// The stock images run a root from git, with a shell and a provider that only the first Job downloads.
func TestStockImage(t *testing.T) {
	t.Parallel()
	repos, host, user := gittest.New(t), gittest.NewKey(t), gittest.NewKey(t)
	commit := repos.Commit("infra", map[string]string{"envs/prod/main.tf": stockRoot})
	ssh := repos.SSHOn(machineIP, host, user)
	mirror := mirrortest.New(t, tools.ReleasedMirror(t), "example.test/captf/probe", "0.1.0")
	mux := http.NewServeMux()
	mux.Handle("/infra/", repos.Handler())
	mux.Handle("/", mirror)
	url, ca := serveToPods(t, mux)
	files := filetest.Tree(t, map[string]string{"cli.tfrc": mirrortest.Config(url), "patch.yaml": stockPatch})

	l := newLauncher(t, "opentofu")
	l.root = ""
	kubectl(t, "-n", l.object.Namespace, "create", "secret", "generic", "login", "--from-literal=ca="+ca,
		"--from-literal="+gitsource.EnvToken+"="+gittest.Token,
		"--from-literal="+gitsource.EnvSSHKey+"="+user.Private, "--from-literal="+gitsource.EnvKnownHosts+"="+host.KnownAs(ssh))
	for runtime, remote := range map[string]string{"opentofu": "ssh://git@" + ssh, "terraform": url} {
		l.object.Name = runtime
		l.begin(t, "apply", "--image", "localhost/captf-"+runtime+":dev", "--root", "git::"+remote+"/infra//envs/prod?ref=main",
			"--env-from-secret", "login", "--cli-config", filepath.Join(files, "cli.tfrc"), "--job-patch", filepath.Join(files, "patch.yaml"),
			"--provider-cache", "data", "-o", "json",
		).ends(t, 0, `"said":"captf of infra"`, commit, `"checkpoint":"on"`)
	}
	if got := mirror.Downloads.Load(); got != 1 {
		t.Errorf("two Jobs made %d downloads", got)
	}
}

// serveToPods starts an HTTPS server, and returns its URL and the certificate of its CA.
func serveToPods(t *testing.T, h http.Handler) (url, ca string) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	authority, err := pki.New("test")
	check(err)
	template := pki.Serving("test")
	template.IPAddresses = []net.IP{net.ParseIP(machineIP)}
	cert, key, err := authority.Issue(template)
	check(err)
	pair, err := tls.X509KeyPair(cert, key)
	check(err)
	listener, err := net.Listen("tcp", machineIP+":0")
	check(err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h}, TLS: &tls.Config{Certificates: []tls.Certificate{pair}}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL, string(authority.PEM())
}
