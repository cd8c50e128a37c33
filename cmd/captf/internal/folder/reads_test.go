package folder

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/test/filetest"
)

// repository returns envs/prod of a repository that git does not know, after a script has run there.
func repository(t *testing.T, config, script string) string {
	dir := filepath.Join(filetest.Tree(t, map[string]string{
		"repo/envs/prod/main.tf": config, "repo/envs/app.py": "", "repo/policies/p.json": "", "repo/policies/notes": "", "repo/unrelated": "",
		"repo/modules/m/main.tf": `variable "from" {}` + "\n" + `locals { a = fileset(var.from, "*.{json,yaml}") }`,
	}), "repo/envs/prod")
	sh(t, dir, script)
	return dir
}

const track = `git init -q ../..; git add ../..; `

func TestJobSeesWhatTheRootReads(t *testing.T) {
	const (
		byVariable = `variable "dir" { default = "." }` + "\n" + `resource "a" "b" { for_each = fileset(var.dir, "*.json") }`
		unknown    = `locals { a = fileset(data.a.b.dir, "*") }`
		policies   = `test -f ../../policies/p.json -a ! -e ../../unrelated`
		large      = `head -c 1200000 /dev/urandom > ../../large; `
		secrets    = `mkdir ../dev; touch ../../.env ../../policies/.env ../dev/secret.tfvars; `
		noSecrets  = ` -a ! -e ../../.env -a ! -e ../../policies/.env -a ! -e ../dev`
		dist       = `mkdir -p ../../app/dist; touch ../../app/dist/a.js; `
		parent     = `data "archive_file" "a" { source_dir = "${path.module}/.." }`
		eachDist   = "data \"archive_file\" \"a\" {\nsource_dir = \"${path.module}/../../${each.key}/dist\"\nfor_each = "
		remote     = "module \"m\" {\nsource = \"a/b/c\"\npath = "
	)
	given := []root.VarFile{{Name: "a.tfvars", Content: []byte(`dir = "../../policies"`)}}
	whole := Options{Repository: true}
	for name, row := range map[string]struct {
		config, script, check, omitted, refusal string
		options                                 Options
	}{
		"a given variable":         {config: byVariable, options: Options{Variables: given}, check: policies + " -a ! -e ../../policies/notes"},
		"dirname and abspath":      {config: `locals { a = fileset("${dirname(dirname(abspath(path.root)))}/policies", "**") }`, check: policies},
		"a module's argument":      {config: "module \"m\" {\nsource = \"../../modules/m\"\nfrom = join(\"/\", [\"..\", \"..\", \"policies\"])\n}", check: policies, omitted: ".."},
		"a fallback":               {config: "locals {\nup = \"..\"\na = try(file(\"${local.up}/${local.up}/policies/${each.key}.json\"), \"\")\n}", check: policies, omitted: ".."},
		"an archive of the parent": {config: parent, script: track, check: `test -f ../app.py -a ! -e ../../policies`},
		"a remote module":          {config: remote + "\"${path.module}/..\"\n}", script: large + track, options: whole, check: `test -f ../app.py`},
		"up and down again":        {config: `locals { a = fileexists("../prod/main.tf") }`, check: `test -f ../prod/main.tf`},
		"dots that are no path":    {config: `locals { a = [fileset(path.module, "*"), split("..", "a..b")] }`, check: `test ! -e ../app.py`, omitted: ".."},
		"exceptions of an ignore file": {
			config: byVariable, options: Options{Variables: given}, check: policies + " -a -f sub/f",
			script: `mkdir ../../.git sub; touch sub/f; printf '*\n!envs/**\n!policies/**\n' > ../../.terraformignore`,
		},
		"data that is named like a state": {
			script: `mkdir d; echo '{}' > d/s3.tfstate.read.json; echo '{"lineage": "a"}' > d/a.tfstate.old`, check: `test "$(ls d)" = s3.tfstate.read.json`,
		},
		"a flat folder that is packed": {
			config: `data "archive_file" "a" { source_file = "f" }`, script: `touch f .gitignore; chmod 664 f`, check: `test $(stat -c %a f) = 664 -a -f .gitignore`,
		},
		"the folder's name": {config: `locals { a = basename(path.cwd) }`, options: Options{Name: "prod"}, check: `test $(basename $PWD) = prod`},
		"the name it had":   {config: `locals { a = basename(path.cwd) }`, script: track + `ln -s ../app.py l`, options: Options{Name: "root", Repository: true}, check: `test $(basename $PWD) = root -a -f l`},
		"the whole repository": {
			config: `locals { a = fileset(data.a.b.dir, "*.json") }`, script: track + `touch ../../untracked; echo notes > ../../.terraformignore`, options: Options{Repository: true},
			check: `test -f ../../unrelated -a ! -e ../../untracked -a ! -e ../../policies/notes -a ! -e ../../.git`,
		},
		"a large repository":  {config: byVariable, script: large + track, options: Options{Repository: true, Variables: given}, check: policies},
		"an included path":    {config: unknown, script: `echo policies/ > ../../.terraformignore`, options: Options{Include: []string{"../../policies"}}, check: policies},
		"nothing is left out": {config: unknown, script: track + `mkdir .terraform; touch .terraform/a terraform.tfstate`, options: whole, check: `test -f ../../unrelated`},
		"an archive without the secrets": {
			config: "data \"archive_file\" \"a\" {\nsource_dir = \"../..\"\nexcludes = [\"**/.env\", \"envs\"]\n}", script: track + secrets, check: `test -f ../../unrelated` + noSecrets, omitted: "../..",
		},
		"an archive without what is ignored": {
			config: "data \"archive_file\" \"a\" {\nsource_dir = path.module\nexcludes = [\"venv\", \"venv/**\"]\n}",
			script: `mkdir venv; touch venv/a; echo venv/ > .terraformignore`, check: `test ! -e venv`,
		},
		"an untracked file that is included": {config: parent, script: track + `touch ../new`, options: Options{Include: []string{"../new"}}, check: `test -f ../new -a -f ../app.py`},
		"a remote module and secrets": {
			config: remote + "abspath(\"${path.module}/../..\")\n}", script: track + secrets, options: whole, refusal: "such as ../../.env",
		},
		"a remote module and a confirmation": {
			config: remote + "abspath(\"${path.module}/../..\")\n}", script: track + secrets, options: Options{Repository: true, Include: []string{"."}},
			check: `test -f ../../unrelated` + noSecrets, omitted: "../..",
		},
		"a remote module and a whole folder": {config: remote + "\"../../policies\"\n}", check: policies},
		"a remote module and dots":           {config: remote + "\"..\"\n}", check: `test ! -e ../app.py`, omitted: ".."},
		"a remote module and a huge file": {
			config: remote + "\"../../\"\n}", script: `touch ../../huge; ` + track + `truncate -s 600M ../../huge`, options: whole, refusal: "passes ../.. to a module",
		},
		"a remote module and ignored files": {
			config: remote + "\"${path.module}/../../policies\"\n}", script: track + `echo '*.json' > ../../.terraformignore`, options: whole, refusal: "such as ../../policies/p.json",
		},
		"the end of a name": {config: `locals { a = try(file("../../policies/${each.key}.json"), "") }`, script: secrets, check: policies + noSecrets},
		"an ignored file with another end": {
			config: `locals { a = try(file("${path.module}/${each.key}.json"), "") }`, script: `touch README.md; echo '*.md' > .terraformignore`, check: `test ! -e README.md`,
		},
		"known instances":        {config: eachDist + "toset([\"app\"])\n}", script: track + dist + secrets, options: whole, check: `test -f ../../app/dist/a.js` + noSecrets},
		"unknown instances":      {config: eachDist + "data.a.b.c\n}", script: dist + track + secrets, options: whole, check: `test -f ../../app/dist/a.js` + noSecrets},
		"a file of this machine": {config: `locals { a = fileexists("~/p.json") }`, script: track + `touch ~/p.json`, options: whole},
		"a directory of the image too": {
			config: byVariable, script: track + `echo "dir = \"$(cd ../../..; pwd)\"" > terraform.tfvars`, options: Options{Include: []string{"."}},
		},
		"the path it had":   {config: `locals { a = path.cwd }`, script: track, options: Options{Name: "root", Repository: true}, check: `test ! -e ../../repo -a ! -e ../../envs -a -f main.tf`},
		"the folders above": {config: `locals { a = reverse(split("/", path.cwd))[1] }`, options: Options{Name: "prod"}, check: `test $(basename $(dirname $PWD)) = envs`},

		"an untracked file around the root":   {config: parent, script: track + secrets, options: whole, refusal: "reads ../dev/secret.tfvars"},
		"an unknown path and ignored files":   {config: unknown, script: track + `echo policies/ > .terraformignore; mv .terraformignore ../..; git add ../..`, options: whole, refusal: "../../policies/notes"},
		"an unknown path and untracked files": {config: eachDist + "data.a.b.c\n}", script: track + dist, options: whole, refusal: "../../app/dist/a.js"},
		"a listing in a template":             {config: `locals { a = templatefile("t", {}) }`, script: `echo '${join(",", fileset(d, "*"))}' > t`, refusal: "t:1 looks for files"},
		"an absolute path and another include": {
			config: byVariable, script: `echo "dir = \"$(cd ../../policies; pwd)\"" > terraform.tfvars`, options: Options{Include: []string{"../../policies"}}, refusal: "another place in the Job",
		},
		"the home directory": {config: `locals { a = fileset(pathexpand("~/policies"), "*") }`, script: `mkdir ~/policies; touch ~/policies/a`, options: Options{Include: []string{"."}}, refusal: "another place in the Job"},
		"an absolute path into the repository": {
			config: `variable "dir" {}` + "\n" + `locals { a = try(file("${var.dir}/p.json"), "") }`, options: Options{Include: []string{"."}},
			script: track + `echo "dir = \"$(cd ../../policies; pwd)\"" > terraform.tfvars`, refusal: "another place in the Job",
		},
		"an unknown path":             {config: unknown, script: large + track, options: Options{Repository: true}, refusal: "main.tf:1 looks for files"},
		"a variable from a Secret":    {config: byVariable, options: Options{Unknown: []string{"d*"}}, refusal: "main.tf:2 looks for files"},
		"a lookup without a default":  {config: `locals { a = fileset(try(lookup({ a = "x" }, "a"), "y"), "*") }`, refusal: "main.tf:1 looks for files"},
		"a path in JSON":              {script: `echo '{"locals": {"a": "${fileexists(var.a)}"}}' > a.tf.json`, refusal: "a.tf.json:1 looks for files"},
		"an ignored file":             {config: byVariable, script: `echo '*.json' > ../../.terraformignore`, options: Options{Variables: given}, refusal: "reads ../../policies/p.json"},
		"a directory of this machine": {config: byVariable, script: `echo "dir = \"$PWD\"" > terraform.tfvars`, refusal: "another place in the Job"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("HOME", t.TempDir())
			dir := repository(t, row.config, row.script)
			t.Chdir(dir)
			u, err := row.options.Pack(dir)
			if row.refusal != "" {
				if err == nil || !strings.Contains(err.Error(), row.refusal) || !strings.Contains(err.Error(), "--include") {
					t.Fatalf("error = %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if omitted := strings.Join(u.Omitted, " "); omitted != row.omitted {
				t.Errorf("omitted: %q, want %q", omitted, row.omitted)
			}
			job, err := unpack(t, u)
			if err != nil {
				t.Fatal(err)
			}
			sh(t, job, row.check)
		})
	}
}

func TestSparseFileIsRefusedUnread(t *testing.T) {
	_, err := (Options{}).Pack(repository(t, "", "truncate -s 5G sparse"))
	if !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), `more than 512 MiB; the largest files are "sparse"`) {
		t.Errorf("error = %v", err)
	}
}
