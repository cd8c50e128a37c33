package folder

import (
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/tarball"
	"github.com/captf/captf-runner/internal/test/filetest"
)

func sh(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-exc", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// unpack returns the directory in which a Job would run the upload.
func unpack(t *testing.T, u Upload) (string, error) {
	mounted, work := t.TempDir(), t.TempDir()
	for name, content := range u.Files {
		filetest.Put(t, filepath.Join(mounted, name), string(content))
	}
	if archive, dir, packed := runflag.CutArchive(u.Root); packed {
		return filepath.Join(work, dir), tarball.Unpack(filepath.Join(mounted, archive), work)
	}
	return mounted, nil
}

// Each row changes envs/prod of a repository, and checks what a Job sees there.
func TestPack(t *testing.T) {
	const call = `echo 'module "m" { source = "../../modules/net" }' > call.tf; `
	for name, row := range map[string]struct{ change, check, above, omitted string }{
		"subfolders and dot files": {change: `mkdir -p a/empty; touch a/f .env 'we ird'`, check: `test -d a/empty -a -f a/f -a -f .env -a -f 'we ird'`},
		"permissions":              {change: `touch run data; chmod 775 run; chmod 664 data`, check: `test $(stat -c %a run)$(stat -c %a data) = 775664`},
		"what belongs to others": {
			change: `mkdir -p a/.git .terraform .captf terraform.tfstate.d; touch a/x.tfstate terraform.tfstate.backup .terraform.tfstate.lock.info a.tfstate.tf; mkfifo pipe; ln -s gone link`,
			check:  `test "$(find . ! -type d | sort | xargs)" = "./a.tfstate.tf ./main.tf"`,
		},
		"ignored, also from above": {
			change: `touch a.log b.log c .x; printf '\357\273\277*.log\r\nenvs/prod/c\r\n' > ../../.terraformignore; echo '!b.log' > .terraformignore`,
			check:  `test ! -e a.log -a -e b.log -a ! -e c`,
		},
		"modules above, and theirs": {
			change: call, check: `test -f ../../modules/net/main.tf -a -f ../../modules/vpc/main.tf -a ! -e ../../modules/db -a ! -e ../test`,
			above: "../../modules/net ../../modules/vpc",
		},
		"a module behind a link": {
			change: call + `mv ../../modules ../../shared; ln -s shared ../../modules`, check: `test -L ../../modules -a -f ../../modules/vpc/main.tf`,
			above: "../../shared/net ../../shared/vpc",
		},
		"a source in an override": {
			change: call + `echo 'module "m" { source = "../../modules/db" }' > a_override.tf`, check: `test -f ../../modules/db/main.tf`,
			above: "../../modules/db ../../modules/net",
		},
		"links": {
			change: `ln -s ../../common.tf .; ln -s $PWD/main.tf absolute; ln -s . loop`, check: `test -f common.tf -a -f absolute -a -f loop/loop/main.tf -a $(readlink absolute) = main.tf`,
			above: "../../common.tf",
		},
		"paths in strings": {
			change: `echo 'locals { a = [fileset("../../policies", "*"), file("${path.module}/../test/${var.x}.tf"), "../../gone"] } # ../../modules' > a.tf`,
			check:  `test -f ../../policies/p.json -a -f ../test/main.tf -a ! -e ../../modules`, above: "../../policies ../test/main.tf",
		},
		"only what a string can mean": {
			change: `touch ../../policies/key; echo 'variable "a" { description = "as in ../test" }' > a.tf; echo 'locals { a = file("../../policies/${var.p}.json") }' > b.tf`,
			check:  `test ! -e ../test -a ! -e ../../policies/key`, above: "../../policies/p.json",
		},
		"paths with spaces, in variables, and from a module": {
			change: call + `mkdir '../a b' ../../modules/data; echo 'a = "../a b"' > a.tfvars; echo 'locals { a = fileset(path.module, "../data/**") }' > ../../modules/net/a.tf`,
			check:  `test -d '../a b' -a -d ../../modules/data`, above: "../../modules/data ../../modules/net ../../modules/vpc ../a b",
		},
		"a path that is ignored": {
			change: `echo 'locals { a = "../../policies/p.json" }' > a.tf; echo policies/ > ../../.terraformignore`, check: `test ! -e ../../policies`,
		},
		"a path around the root": {change: `echo 'locals { a = "${path.root}/../.." }' > a.tf`, check: `test ! -e ../../common.tf`, omitted: "../.."},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(filetest.Tree(t, map[string]string{
				".git/HEAD": "", "envs/prod/main.tf": "", "envs/test/main.tf": "", "common.tf": "", "policies/p.json": "",
				"modules/net/main.tf": `module "vpc" { source = "../vpc" }`, "modules/vpc/main.tf": "", "modules/db/main.tf": "",
			}), "envs/prod")
			sh(t, dir, row.change)
			u, err := (Options{}).Pack(dir)
			if err != nil {
				t.Fatal(err)
			}
			if above, omitted := strings.Join(u.Above, " "), strings.Join(u.Omitted, " "); above != row.above || omitted != row.omitted {
				t.Errorf("above: %q, omitted: %q; want %q and %q", above, omitted, row.above, row.omitted)
			}
			job, err := unpack(t, u)
			if err != nil {
				t.Fatal(err)
			}
			sh(t, job, row.check)

			sh(t, dir, "touch -t 200001010000 main.tf")
			if again, _ := (Options{}).Pack(dir); !cmp.Equal(u, again) {
				t.Error("the same files give other bytes")
			}
		})
	}
}

func TestPlainFolderNeedsNoArchive(t *testing.T) {
	u, err := (Options{}).Pack(filetest.Tree(t, map[string]string{"main.tf": "a", ".terraform.lock.hcl": "b", ".terraform/x": "", ".gitignore": "", "terraform.tfstate": ""}))
	want := Upload{Files: map[string][]byte{"main.tf": []byte("a"), ".terraform.lock.hcl": []byte("b")}}
	want.Paths = u.Paths
	if diff := cmp.Diff(want, u); diff != "" || err != nil || len(u.Paths) != 3 {
		t.Errorf("error %v, paths %q (-want +got):\n%s", err, u.Paths, diff)
	}
}

func TestLargeFolder(t *testing.T) {
	noise := make([]byte, 9<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // never fails
	dir := filetest.Tree(t, map[string]string{"main.tf": "", "a/noise": string(noise)})
	u, err := (Options{}).Pack(dir)
	if err != nil {
		t.Fatal(err)
	}
	job, err := unpack(t, u)
	if got, _ := os.ReadFile(filepath.Join(job, "a/noise")); err != nil || !slices.Equal(got, noise) {
		t.Errorf("%d bytes arrive, error %v", len(got), err)
	}
	for name := range u.Files {
		lacking := Upload{Root: u.Root, Files: maps.Clone(u.Files)}
		delete(lacking.Files, name)
		if _, err := unpack(t, lacking); err == nil {
			t.Errorf("it unpacks without %s", name)
		}
	}

	filetest.Put(t, filepath.Join(dir, "more"), string(noise[:2<<20]))
	if _, err := (Options{}).Pack(dir); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), `"a/noise" (9216 KiB), "more" (2048 KiB)`) {
		t.Errorf("error = %v", err)
	}
}

// With any of these a Job would see less than the bare runtime, and delete resources.
func TestIncompleteFolder(t *testing.T) {
	for change, want := range map[string]string{
		`ln -s ../gone.tf db.tf`:                 "db.tf: no such file",
		`echo '*.tfvars' > ../.terraformignore`:  "leaves out terraform.tfvars",
		`echo 'module/**' > ../.terraformignore`: "leaves out ../module/main.tf",
		`echo 'locals { a = [fileset("${local.b}/x", "*"), "${path.module}/.."] }' > a.tf`: "a.tf:1 looks for files at a path that is not known",
	} {
		dir := filepath.Join(filetest.Tree(t, map[string]string{
			"root/main.tf": `module "m" { source = "../module" }`, "root/terraform.tfvars": "", "module/main.tf": "",
		}), "root")
		sh(t, dir, change)
		if _, err := (Options{}).Pack(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error = %v", change, err)
		}
	}
}

// Less configuration would delete resources, so what cannot be read is an error.
func TestUnreadModule(t *testing.T) {
	top := filetest.PublicDir(t)
	filetest.Put(t, filepath.Join(top, "root/main.tf"), `module "m" { source = "../module" }`)
	filetest.Put(t, filepath.Join(top, "module/main.tf"), "")
	sh(t, top, "chmod -R a+rX root")
	filetest.Shut(t, filepath.Join(top, "module"))
	filetest.AsNobody(func() {
		if _, err := (Options{}).Pack(filepath.Join(top, "root")); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "module") {
			t.Errorf("error = %v", err)
		}
	})
}
