//go:build integration

package uninstall

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestManifests(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	run := func(name string, test func(cluster)) {
		t.Run(name, func(t *testing.T) { test(cluster{t, c.server, c.kubeconfig}) })
	}
	run("the Namespace and the CRD have folders of their own", func(c cluster) {
		var found []string
		shared := regexp.MustCompile(`(?m)^kind: (Namespace|CustomResourceDefinition)$`)
		for _, top := range []string{"deploy", "examples"} {
			c.must(fs.WalkDir(os.DirFS(tools.Root(c)), top, func(name string, _ fs.DirEntry, err error) error {
				if path.Ext(name) == ".yaml" && shared.MatchString(c.read(name)) {
					beside, _ := fs.Glob(os.DirFS(tools.Root(c)), path.Dir(name)+"/*")
					found = append(found, beside...)
				}
				return err
			}))
		}
		if want := []string{"deploy/namespace/namespace.yaml", "examples/controller/crd/workspaces.yaml"}; !slices.Equal(found, want) {
			c.Errorf("those folders have %q, want %q", found, want)
		}
	})
	run("the copies are current", func(c cluster) {
		for _, name := range []string{"rbac.yaml", "launch.yaml"} {
			if c.read("deploy/base/"+name) != c.read("deploy/"+name) {
				c.Errorf("deploy/base/%s differs from deploy/%[1]s: run make generate", name)
			}
		}
	})
	run("the old kustomizations fail to build", func(c cluster) {
		for _, old := range []string{"deploy", "examples/controller"} {
			out, err := c.tryKubectl("apply", "-k", old, "--prune", "--all")
			if err == nil || !strings.Contains(out, "docs/upgrading.md") {
				c.Errorf("%s: error %v\n%s", old, err, out)
			}
		}
	})
	run("a delete leaves the Namespace and the CRD", func(c cluster) {
		for _, folder := range []string{"deploy/base", "examples/controller/install"} {
			c.install()
			if out := c.kubectl("delete", "-k", folder, "--wait=false"); !strings.Contains(out, `serviceaccount "captf-runner" deleted`) {
				c.Errorf("%s: the account stays:\n%s", folder, out)
			}
			c.wantBothProtected()
		}
	})
	run("the step of the upgrade saves both from a prune", func(c cluster) {
		overlay := func(resources ...string) string {
			dir := filetest.Tree(c, map[string]string{"namespace.yaml": c.read("deploy/namespace/namespace.yaml"), "crd.yaml": c.read("examples/controller/crd/workspaces.yaml")})
			install, err := filepath.Rel(dir, filepath.Join(tools.Root(c), "examples/controller/install"))
			c.must(err)
			text := "labels: [{pairs: {team: a}}]\nresources: [" + strings.Join(append(resources, install), ", ") + "]\n"
			c.must(os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(text), 0o600))
			return dir
		}
		prune := []string{"apply", "--validate=false", "--prune", "-l", "team=a", "-k"}
		c.kubectl(append(prune, overlay("namespace.yaml", "crd.yaml"))...) // as an older release has installed it
		if out := c.kubectl(append(prune, overlay(), "--dry-run=client")...); !strings.Contains(out, "namespace/captf pruned") {
			c.Errorf("the dry run does not show the danger:\n%s", out)
		}
		c.kubectl("apply", "--validate=false", "-f", "deploy/namespace", "-f", "examples/controller/crd")
		c.kubectl(append(prune, overlay())...)
		c.wantBothProtected()
	})
}

// wantBothProtected checks that the Namespace and the CRD exist, and have what protects them.
func (c cluster) wantBothProtected() {
	c.Helper()
	const marks = `{.metadata.deletionTimestamp}{.metadata.annotations.argocd\.argoproj\.io/sync-options} {.metadata.annotations.kustomize\.toolkit\.fluxcd\.io/prune} ` +
		`{.metadata.labels.pod-security\.kubernetes\.io/enforce}`
	for object, want := range map[string]string{"namespace/captf": "Prune=false,Delete=false disabled restricted", crdName: "Prune=false,Delete=false disabled"} {
		if got := c.kubectl("get", object, "-o", "jsonpath="+marks); got != want {
			c.Errorf("%s has %q, want %q", object, got, want)
		}
	}
}
