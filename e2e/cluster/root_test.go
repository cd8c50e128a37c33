//go:build e2e

package cluster

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/launch"
)

// A folder of a monorepo, too large for one Secret, runs on the stock image.
func TestLaunchFolder(t *testing.T) {
	t.Parallel()
	noise := make([]byte, 9<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // never fails
	l := newLauncher(t, "opentofu")
	l.root = filepath.Join(filetest.Tree(t, map[string]string{
		"envs/prod/main.tf":    `module "net" { source = "../../modules/net" }` + "\n" + `output "sum" { value = module.net.sum }`,
		"modules/net/main.tf":  `output "sum" { value = filesha256("${path.module}/.payload") }`,
		"modules/net/.payload": string(noise),
	}), "envs/prod")
	l.begin(t, "apply", "--image", "localhost/captf-opentofu:dev").ends(t, 0, fmt.Sprintf(`sum = "%x"`, sha256.Sum256(noise)))
	left, err := l.client.CoreV1().Secrets(l.object.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: launch.LabelConfig})
	if err != nil || len(left.Items) > 0 {
		t.Errorf("%d Secrets of the folder are left, error %v", len(left.Items), err)
	}
}

// The module of an image may write to its path.module, as a root and when it is called. A state of the
// one is not rebuilt as the other.
func TestLaunchModuleOfAnImage(t *testing.T) {
	t.Parallel()
	l := newLauncher(t, "terraform")
	l.root = ""
	l.begin(t, "apply", "--root", "/captf/module", "--var", "dir=.", "--var", "greeting=[text]").ends(t, 0, `file = "./greeting.txt"`)
	l.begin(t, "apply", "--var", "dir=/captf/work").ends(t, 2, "probe_file.greeting", "--root")
	l.must(t, 0, "destroy", "--root", "/captf/module", "--var", "dir=.")
	l.must(t, 0, "apply", "--var", "dir=/captf/work/.terraform/modules/this")
}
