package source

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

func TestPointerOfGitLFS(t *testing.T) {
	const pointer = "version https://git-lfs.github.com/spec/v1\noid sha256:4d7a\nsize 12345\n"
	for file, refused := range map[string]bool{"envs/prod/files/app.zip": true, "modules/net/data": true, "shared/a.bin": true, "shared/a.png": false, "docs/logo.png": false} {
		dir := workdir.At(filetest.Tree(t, map[string]string{
			"root/envs/prod/main.tf":          `locals { a = [filebase64("../../shared/${var.a}.bin"), "../.."] }`,
			"root/modules/net/main.tf":        "",
			".terraform/modules/modules.json": `{"Modules": [{"Key": "net", "Dir": "../../modules/net"}]}`,
			"root/" + file:                    pointer,
		}))
		dir.Root = filepath.Join(dir.Tree(), "envs/prod")
		err := CheckLFS(dir)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), file+" is in Git LFS") {
			t.Errorf("%s: %v", file, err)
		}
	}
}
