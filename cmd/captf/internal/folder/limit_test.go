package folder

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Each row runs in repo/envs/prod. ../../../beside is a folder next to the repository.
func TestNothingFromOutsideIsUploadedUnasked(t *testing.T) {
	const (
		beside  = `mkdir ../../../beside; echo secret >../../../beside/notes; : >../../../beside/main.tf; `
		notes   = "../../../beside/notes"
		reads   = `locals { a = file("` + notes + `") }`
		inside  = `locals { a = file("../../unrelated") }`
		unknown = `locals { a = fileset(data.a.b.dir, "*") }` + "\n"
		commit  = `git -c user.name=a -c user.email=a@example.com commit -qm a; `
		// envs becomes a submodule of repo.
		submodule = `git init -q ..; git add ..; ` + commit + `cd ../..; git init -q; git submodule -q add ./envs envs; git submodule -q absorbgitdirs; `
	)
	for name, row := range map[string]struct{ config, script, include, listed, stackDir, refusal, kept string }{
		"a read":                  {config: reads, script: track, refusal: "beside/notes, which is outside of"},
		"a listing":               {config: `locals { a = fileset("../../../beside", "n*") }`, script: track, refusal: "outside of"},
		"an archive":              {config: `data "archive_file" "a" { source_dir = "../../../beside" }`, script: track, refusal: "outside of"},
		"a string":                {config: `locals { a = "cat ` + notes + `" }`, script: track, refusal: "outside of"},
		"a variable":              {config: "variable \"a\" {}\nlocals { a = file(var.a) }", script: `echo 'a = "` + notes + `"' >terraform.tfvars; ` + track, refusal: "outside of"},
		"a module":                {config: `module "m" { source = "../../../beside" }`, script: track, refusal: "outside of"},
		"a link":                  {script: `ln -s ` + notes + ` l; ` + track, refusal: "the link l leads to " + notes},
		"a link to a folder":      {script: `ln -s ../../.. l; ` + track, refusal: "the link l leads to ../../.."},
		"a root that is new":      {config: reads, script: `git init -q ../..; `, refusal: "outside of"},
		"a repository that fails": {config: reads, script: `mkdir ../../.git; `, refusal: "outside of"},
		"an exception behind an ignored link": {
			config: `locals { a = "../l" }`, script: `ln -s ../../beside ../l; printf 'l\n!l/notes\n' >../.terraformignore; ` + track, refusal: "outside of",
		},

		"a read of .git":            {config: `locals { a = file("../../.git/config") }`, script: track, refusal: "a part of .git"},
		"a link into .git":          {script: `ln -s ../../.git/config l; ` + track, refusal: "a part of .git"},
		".git as a module":          {config: `module "m" { source = "../../.git" }`, script: track, refusal: "a part of .git"},
		"what the stack file lists": {config: reads, script: track, listed: notes, refusal: "outside of"},
		"a link in what it lists":   {script: `ln -s ../../beside/notes ../../policies/l; ` + track, listed: "../../policies", refusal: "outside of"},
		"an include of the root":    {script: `ln -s ` + notes + ` l; ` + track, include: ".", refusal: "outside of"},
		"an include around .git":    {script: `ln -s ../../.git/config l; ` + track, include: "../../..", refusal: "a part of .git"},
		"an include of another":     {config: reads, script: track, include: "../../../beside/main.tf", refusal: "outside of"},

		"a typed file":                  {config: reads, script: track, include: notes, kept: notes},
		"a typed folder":                {config: `module "m" { source = "../../../beside" }`, script: track, include: "../../../beside", kept: notes},
		"the typed target of a link":    {script: `ln -s ` + notes + ` l; ` + track, include: notes, kept: notes},
		"a typed file of .git":          {config: `locals { a = file("../../.git/HEAD") }`, script: track, include: "../../.git/HEAD", kept: "../../.git/HEAD"},
		"an ignored file inside":        {config: inside, script: `echo unrelated >../../.gitignore; ` + track, kept: "../../unrelated"},
		"a link that is left out":       {script: `ln -s ` + notes + ` l; echo l >.terraformignore; ` + track, kept: "main.tf"},
		"a path that does not exist":    {config: `locals { a = fileexists("../../../gone") }`, script: track, kept: "main.tf"},
		"no git and no stack file":      {config: reads, kept: notes},
		"inside the stack file's":       {config: inside, stackDir: "../..", kept: "../../unrelated"},
		"outside the stack file's":      {config: inside, stackDir: "..", refusal: "outside of"},
		"a typed root outside of that":  {stackDir: "../../policies", kept: "main.tf"},
		"git above the stack file":      {config: inside, script: track, stackDir: "..", kept: "../../unrelated"},
		"an unrelated repository above": {config: reads, script: `git init -q ../../..; `, stackDir: "../..", refusal: "outside of"},

		"the superproject":          {config: inside, script: submodule, kept: "../../unrelated"},
		"beside the superproject":   {config: reads, script: submodule, refusal: "outside of"},
		"the superproject's .git":   {config: `locals { a = file("../../.git/config") }`, script: submodule, refusal: "a part of .git"},
		"a clone in another clone":  {config: inside, script: `git init -q ../..; git init -q ..; git add ..; `, refusal: "outside of"},
		"outside confirms no check": {config: unknown, script: track, include: notes, refusal: "not known before the run"},
		"nor that of a module": {
			config: "module \"m\" {\nsource = \"a/b/c\"\npath = \"../..\"\n}", script: track, include: notes, refusal: "to a module from elsewhere",
		},
		"the stack file's confirms": {config: unknown, script: track, include: notes, listed: "../../policies", kept: notes},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, _ := filepath.EvalSymlinks(repository(t, row.config, beside+row.script))
			var o Options
			if row.include != "" {
				o.Include = []string{filepath.Join(dir, row.include)}
			}
			if row.listed != "" {
				o.Listed = []string{filepath.Join(dir, row.listed)}
			}
			if row.stackDir != "" {
				o.StackDir = filepath.Join(dir, row.stackDir)
			}
			upload, err := o.Pack(dir)
			if row.refusal != "" {
				if err == nil || !strings.Contains(err.Error(), row.refusal) || !strings.Contains(err.Error(), "--include") {
					t.Fatalf("got %v, want %q; the upload has %q", err, row.refusal, upload.Paths)
				}
				return
			}
			if err != nil || !slices.Contains(upload.Paths, filepath.Join(dir, row.kept)) {
				t.Fatalf("error %v; the upload has %q", err, upload.Paths)
			}
		})
	}
}
