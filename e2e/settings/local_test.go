//go:build matrix

package settings

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// local runs the root as a module with --local, started in a directory below Dir.
func (p project) local(t *testing.T, code int, start, op string, flags ...string) string {
	t.Helper()
	start = filepath.Join(p.Dir, start)
	must(t, os.MkdirAll(start, 0o700))
	module, err := filepath.Rel(start, p.Config)
	must(t, err)
	args := []string{"run", "--local", "--op", op, "--module", module, "--bin", p.Runtime.Path, "--providers", p.Mirror}
	cmd := exec.CommandContext(t.Context(), p.Binary, append(args, flags...)...)
	cmd.Dir, cmd.Env = start, []string{"PATH=" + os.Getenv("PATH")}
	out, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != code {
		t.Fatalf("%s in %s: exit %d, want %d\n%s", op, start, got, code, out)
	}
	return string(out)
}

// wantFiles checks the names of all files in the module.
func (p project) wantFiles(t *testing.T, want string) {
	t.Helper()
	var names []string
	must(t, fs.WalkDir(os.DirFS(p.Config), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, path)
		}
		return err
	}))
	if got := strings.Join(names, " "); got != want {
		t.Errorf("the module has %s\nwant %s", got, want)
	}
}

func TestLocalFiles(t *testing.T) {
	const files = `
-- main.tf --
variable "key" {}
variable "text" { default = "one" }
resource "local_file" "out" {
  filename = "${path.module}/out.txt"
  content  = "${basename(abspath(path.root))} ${trimspace(file(var.key))} ${var.text}"
}
resource "local_file" "above" {
  filename = "../inventory"
  content  = var.text
}
resource "local_file" "source" {
  filename = "${path.module}/src/index.js"
  content  = var.text
}
data "archive_file" "zip" {
  type        = "zip"
  source_dir  = "${path.module}/src"
  output_path = "${path.module}/src.zip"
  depends_on  = [local_file.source]
}
resource "terraform_data" "build" {
  triggers_replace = data.archive_file.zip.output_md5
  provisioner "local-exec" { command = "rm -rf build && mkdir build && touch build/${var.text}" }
}
output "path" { value = abspath(local_file.out.filename) }
-- terraform.tfvars --
key = "../keys/id.pub"
-- ../keys/id.pub --
ssh-key
`
	on(t, newest, files, func(t *testing.T, p project) {
		for _, text := range []string{"one", "two"} {
			_, path, _ := strings.Cut(p.local(t, 0, ".", "apply", "--var", "text="+text), "output path = ")
			path, _, _ = strings.Cut(path, "\n")
			harness.WantFile(t, path, "config ssh-key "+text)
			harness.WantFile(t, p.Config+"/out.txt", "config ssh-key "+text)
			harness.WantFile(t, p.Dir+"/inventory", text)
			p.wantFiles(t, ".terraform.lock.hcl build/"+text+" main.tf out.txt src/index.js src.zip terraform.tfvars")
			has(t, p.local(t, 0, ".", "drift", "--var", "text="+text), "no drift")
		}
		p.local(t, 0, ".", "destroy")
		p.wantFiles(t, ".terraform.lock.hcl build/two main.tf src.zip terraform.tfvars")
		harness.WantGone(t, p.Dir+"/inventory")
	})
}

func TestLocalFilesOfKilledRun(t *testing.T) {
	const files = `
-- main.tf --
variable "v" { default = "" }
resource "terraform_data" "a" {
  # The shell's parent is the runtime, whose parent is the runner.
  provisioner "local-exec" { command = "echo made > made; echo run > notes; kill -9 $(cut -d' ' -f4 /proc/$PPID/stat) $PPID" }
}
-- notes --
`
	on(t, newest, files, func(t *testing.T, p project) {
		p.local(t, -1, ".", "apply", "--var", "v=x")
		p.wantFiles(t, "main.tf notes")
		p.Write(t, "notes", "edited since")
		p.local(t, 0, ".", "plan")
		p.wantFiles(t, "made main.tf notes")
		harness.WantFile(t, p.Config+"/notes", "edited since")
	})
}

const counted = `
-- main.tf --
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "printf x >> DIR/created" }
}
`

func TestLocalModuleHasOneState(t *testing.T) {
	for first, codes := range map[string]map[string]int{
		".":      {"config": 0, "beside": 2, "config/below": 0},
		"config": {".": 0, "beside": 2},
		"beside": {"beside": 0, ".": 2, "config": 2},
	} {
		t.Run("first in "+first, func(t *testing.T) {
			on(t, newestTofu, counted, func(t *testing.T, p project) {
				p.local(t, 0, first, "apply")
				harness.WantFile(t, filepath.Join(p.Dir, first, ".captf/.gitignore"), "*\n")
				for start, code := range codes {
					has(t, p.local(t, code, start, "apply"), filepath.Join(p.Dir, first, ".captf/state"))
				}
				harness.WantFile(t, p.Dir+"/created", "x")
			})
		})
	}
}

func TestLocalModuleWithTwoStates(t *testing.T) {
	on(t, newestTofu, counted, func(t *testing.T, p project) {
		p.local(t, 0, ".", "apply")
		must(t, os.Rename(p.Dir+"/.captf", p.Dir+"/away"))
		p.local(t, 0, "config", "apply")
		must(t, os.Rename(p.Dir+"/away", p.Dir+"/.captf"))
		has(t, p.local(t, 2, ".", "destroy"), p.Dir+"/.captf/state", p.Config+"/.captf/state")
	})
}
