//go:build matrix

package settings

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

func TestTerraformRefusesWhatOnlyOpenTofuReads(t *testing.T) {
	const a = "resource \"terraform_data\" \"a\" {}\n"
	for name, files := range map[string]string{
		"root":             "-- main.tofu --\n" + a,
		"with the backend": "-- main.tofu --\n" + a + "terraform {\n backend \"http\" {}\n}\n",
		"beside variables": "-- main.tofu --\n" + a + "-- variables.tf --\nvariable \"v\" { default = 1 }\n",
		"called module":    "-- ../m/main.tofu --\n" + a + "-- main.tf --\nmodule \"m\" { source = \"DIR/m\" }\n",
	} {
		t.Run(name, func(t *testing.T) {
			on(t, newestTofu, files, func(t *testing.T, p project) {
				p.Must(t, 0, "apply")
				before := p.Backend.State(t)
				p.Runtime.Path = filepath.Join(p.Dir, "runtime") // as in an image, the name tells nothing
				must(t, os.Symlink(tools.Bin(t, "terraform"), p.Runtime.Path))
				has(t, p.Must(t, 1, "apply").Result.Error.Tail, "main.tofu", "OpenTofu")
				if after := p.Backend.State(t); !bytes.Equal(before, after) {
					t.Errorf("the state is now %s", after)
				}
			})
		})
	}
}

func TestLockFilePinsProvider(t *testing.T) {
	const files = `
-- main.tf --
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
-- .terraform.lock.hcl --
provider "example.test/captf/probe" {
  version = "0.1.0"
}
`
	on(t, all, files, func(t *testing.T, p project) {
		const probe = "example.test/captf/probe"
		built, err := filepath.Glob(filepath.Join(tools.Mirror(t), probe, "0.1.0/*"))
		must(t, err)
		p.Mirror = t.TempDir()
		for _, version := range []string{"0.1.0", "0.2.0"} {
			dir := filepath.Join(p.Mirror, probe, version)
			must(t, os.MkdirAll(dir, 0o700))
			must(t, os.Symlink(built[0], filepath.Join(dir, filepath.Base(built[0]))))
		}
		p.Must(t, 0, "apply")
		installed, err := os.ReadDir(filepath.Join(p.Dir, "work/.terraform/providers", probe))
		must(t, err)
		has(t, fmt.Sprint(installed), "0.1.0")
		lacks(t, fmt.Sprint(installed), "0.2.0")
	})
}
