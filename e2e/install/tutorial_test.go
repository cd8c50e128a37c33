//go:build matrix

package install

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// followTutorial does in an unpacked archive what the tutorial does, as far as that needs neither
// docker nor a cluster. e2e/cluster runs the same files with both.
func followTutorial(t *testing.T, archive string) {
	named := func(pattern string) (all []string) {
		page, err := os.ReadFile(filepath.Join(archive, "docs", "tutorial.md"))
		for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(page, -1) {
			all = append(all, string(m[1]))
		}
		if len(all) == 0 {
			t.Fatalf("the tutorial has no %s: %v", pattern, err)
		}
		return all
	}
	sh(t, archive, `test ! -e go.mod; for context; do test -f "$context/Dockerfile"; done`, named(`(?m)^docker build .* (\S+)$`)...)
	wantImage(t, archive)

	manifests := sh(t, archive, `"$1" kustomize "$2"`, tools.Bin(t, "kubectl"), named(`kubectl apply -k (\S+)`)[0])
	has(t, manifests, "kind: ServiceAccount", "kind: RoleBinding")
	has(t, sh(t, archive, `cat "$1"/*.yaml`, named(`kubectl apply -f (deploy/\S+)`)[0]), "kind: Namespace")

	applied := sh(t, archive, `./captf-runner run --local --op apply --bin "$1" --module "$2" 2>&1`,
		tools.Bin(t, "tofu"), "examples/"+named(`(?m)^    file: (\w+)$`)[0])
	has(t, applied, "10.0.0.0/16")
}

// wantImage runs the build stage of the archive's Dockerfile on this machine, builds the runner's image
// and OpenTofu's from that, and lets the archive's captf judge the result.
func wantImage(t *testing.T, archive string) {
	const stage = `TARGETARCH=$1 sh -ec "$(sed -n "/^RUN /{s///; s,/out,$2,; p}" Dockerfile)"`
	stages := t.TempDir()
	files := filepath.Join(stages, runtime.GOARCH)
	sh(t, archive, stage+`; cmp captf-runner "$2/captf-runner/captf-runner"`, runtime.GOARCH, files+"/out")
	has(t, sh(t, archive, "! "+stage+" 2>&1", "s390x", t.TempDir()), "this archive has no captf-runner for linux/s390x")

	checked := sh(t, archive, `image=$1 stages=$2
		install -D "$3" "$4/usr/local/bin/tofu"
		build() { "$image" --stages "$stages" -o "$stages/layout" -f "$2/Dockerfile" -t "$1" "${@:3}" "$2"; }
		build localhost/captf-runner:dev .
		build localhost/captf-opentofu:dev images/opentofu --target bare
		build localhost/example:dev images/examples/bare
		./captf image check --name localhost/example:dev "$stages/layout"`,
		tools.Bin(t, "image"), stages, filepath.Join(tools.Root(t), ".tools", "image-runtimes", "tofu"), files)
	has(t, checked, "captf.io/runtime=opentofu")
}
