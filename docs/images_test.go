package docs

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// shortName matches a FROM or a build argument with a tagged image whose name does not begin with a registry.
var shortName = regexp.MustCompile(`(?m)^(FROM (--\S+ )?|ARG \w+=)([\w-]+(/[\w./-]+)?:\S+)`)

// Podman and buildah do not assume Docker Hub.
func TestBaseImagesHaveFullNames(t *testing.T) {
	files, err := exec.Command("git", "-C", "..", "ls-files", "*Dockerfile").Output()
	if err != nil || len(files) == 0 {
		t.Fatalf("no Dockerfile was found: %v", err)
	}
	for file := range strings.FieldsSeq(string(files)) {
		for _, m := range shortName.FindAllStringSubmatch(lines(t, "../"+file), -1) {
			if image := m[3]; !strings.HasPrefix(image, "localhost/") {
				t.Errorf("%s: %s names no registry", file, image)
			}
		}
	}
}
