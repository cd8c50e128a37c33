package request

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/naming"
)

func TestFolderMayHaveOwnBackend(t *testing.T) {
	for block, want := range map[string]bool{
		``:                        false,
		`backend "kubernetes" {}`: false,
		`backend "kubernetes" { secret_suffix = "mine" }`: true,
		`backend "s3" {}`: true,
	} {
		o := Options{dir: t.TempDir(), op: naming.Plan}
		if err := os.WriteFile(filepath.Join(o.dir, "main.tf"), []byte("terraform {\n"+block+"\n}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if in, err := (Env{}).inputs(&o); err != nil || in.OwnBackend != want {
			t.Errorf("%q: got %v, %v", block, in.OwnBackend, err)
		}
	}
}

func TestVariableFileIsTransientIfEitherRuntimeCallsItsVariableEphemeral(t *testing.T) {
	const plain, ephemeral = `variable "token" {}`, `variable "token" { ephemeral = true }`
	for _, files := range [][2]string{{ephemeral, plain}, {plain, ephemeral}, {plain, plain}} {
		o := Options{dir: filetest.Tree(t, map[string]string{"variables.tf": files[0], "variables.tofu": files[1], "a.auto.tfvars": `token = "x"`})}
		module, err := root.Scan(o.dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := o.transientIn([]string{filepath.Join(o.dir, "a.auto.tfvars")}, module); (got != "") != (files[0] != files[1]) {
			t.Errorf("%q: got %q", files, got)
		}
	}
}
