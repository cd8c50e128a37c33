package kubernetes

import (
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

func TestMain(m *testing.M) { os.Exit(kubetest.Run(m)) }

// If the kubeconfig does not exist, the error must name the variable that refers to it.
func TestNoKubeconfig(t *testing.T) {
	opts, err := Parse("kubernetes://n", func(name string) string {
		return map[string]string{"KUBECONFIG": "/nowhere/config"}[name]
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(opts); err == nil || !strings.Contains(err.Error(), "KUBECONFIG names it") ||
		strings.Contains(err.Error(), "config_path") {
		t.Errorf("open: %v", err)
	}
}

func TestParse(t *testing.T) {
	for _, address := range []string{"kubernetes://", "kubernetes://A", "kubernetes://a_b", "kubernetes://u:p@ns", "kubernetes://ns?x=y",
		"kubernetes://ns/a//b", "kubernetes://ns/a b", "kubernetes://-ns", "s3://ns"} {
		if opts, err := Parse(address, os.Getenv); err == nil {
			t.Errorf("%s: %+v, want an error", address, opts)
		}
	}
	for name, env := range map[string]map[string]string{
		"kubeconfig a":              {"KUBECONFIG": "a", "KUBERNETES_SERVICE_HOST": "h"},
		"in-cluster configuration":  {"KUBERNETES_SERVICE_HOST": "h"},
		"kubeconfig ~/.kube/config": {},
	} {
		opts, err := Parse("kubernetes://ns/p", func(name string) string { return env[name] })
		if err != nil || opts.Namespace != "ns" || opts.Prefix != "p" || fmt.Sprint(opts.Cluster) != name || opts.Cluster.UserAgent != "statesrv" {
			t.Errorf("%v gives %+v, %v; want %s", env, opts, err, name)
		}
	}
}

// The names of Secrets must be valid, and no two keys may share one.
func TestNames(t *testing.T) {
	s := &Store{prefix: "p"}
	seen := map[string]string{}
	for _, key := range []string{"a", "A", "a.b", "a-b", "a_b", "a/b", "a%2Fb", "%", strings.Repeat("Ab/", 7) + "x", strings.Repeat("-", 240),
		strings.Repeat("z", 240)} {
		name := s.nameOf(key)
		if before, ok := seen[name]; ok {
			t.Errorf("%q and %q are both %s", before, key, name)
		}
		seen[name] = key
		if len(partName(name, rand.Text(), 9999)) > 253 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" || strings.Contains(name, "--"+s.digest("key", key)) {
			t.Errorf("%q is %s", key, name)
		}
	}
}
