package folder

import (
	"cmp"
	"crypto/rand"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
)

func TestDigestCoversTheFilesThatMatter(t *testing.T) {
	const (
		script  = `data "external" "a" { program = ["sh", "run"] }`
		remote  = `module "m" { source = "example.com/a/b/c" }`
		local   = `module "m" { source = "../modules/net" }`
		unknown = "terraform_data.a.id"
	)
	output := func(value string) string { return `output "o" { value = ` + value + ` }` }
	common := map[string]string{
		"README.md": "a", "other/main.tf": "#", "shared/data.json": "{}", "modules/net/main.tf": "#", "modules/net/README.md": "a",
		"app/README.md": "a", "app/stage.tfvars": "a = 1", "app/web.tpl": "a", "app/chart/values.yaml": "a", "app/nested/main.tf": "#",
	}
	for name, tt := range map[string]struct {
		root             string
		more             map[string]string
		options          Options
		matter, doNot    []string
		isAtTop, isLarge bool
	}{
		"a plain root": {
			matter: []string{"app/main.tf", "app/new.tf", "app/terraform.tfvars", "app/a.auto.tfvars", "app/.terraform.lock.hcl"},
			doNot:  []string{"README.md", "other/main.tf", "modules/net/main.tf", "app/README.md", "app/stage.tfvars", "app/nested/main.tf", "app/.terraform/a.tf"},
		},
		"a root at the top":  {isAtTop: true, matter: []string{"main.tf"}, doNot: []string{"README.md", "other/main.tf", "captf.yaml"}},
		"a local module":     {root: local, matter: []string{"modules/net/main.tf"}, doNot: []string{"modules/net/README.md", "other/main.tf"}},
		"a file from above":  {root: output(`file("../shared/data.json")`), matter: []string{"shared/data.json"}, doNot: []string{"shared/other.json"}},
		"a file that is new": {root: output(`fileexists("../shared/flag")`), matter: []string{"shared/flag"}, doNot: []string{"README.md"}},
		"a listing":          {root: output(`fileset(".", "*")`), matter: []string{"app/new"}, doNot: []string{"README.md"}},
		"a computed name":    {root: output(`file("${path.module}/${` + unknown + `}.tpl")`), matter: []string{"app/web.tpl"}, doNot: []string{"app/README.md", "README.md"}},
		"any name":           {root: output(`file("${path.module}/${` + unknown + `}")`), matter: []string{"app/README.md"}, doNot: []string{"README.md"}},
		"a mentioned folder": {root: output(`"./chart"`), matter: []string{"app/chart/values.yaml"}, doNot: []string{"app/web.tpl"}},
		"a mention by a variable": {
			options: Options{Variables: []root.VarFile{{Name: "a.tfvars", Content: []byte(`a = "web.tpl"`)}}}, matter: []string{"app/web.tpl"},
		},
		"a build in the folder": {root: `resource "docker_image" "a" { context = path.module }`, matter: []string{"app/README.md"}, doNot: []string{"README.md"}},
		"the hash of an archive": {
			root:   `data "archive_file" "a" { source_dir = "chart" }` + "\n" + output("filesha256(data.archive_file.a.output_path)"),
			matter: []string{"app/chart/new"}, doNot: []string{"README.md", "app/README.md"},
		},
		"an included file": {options: Options{Listed: []string{"shared"}}, matter: []string{"shared/data.json"}, doNot: []string{"README.md"}},
		"an ignored file":  {root: output(`"a.tpl"`), more: map[string]string{".terraformignore": "web.tpl"}, doNot: []string{"app/web.tpl"}},
		"a module from elsewhere": {
			root: remote, matter: []string{"app/chart/values.yaml"}, doNot: []string{"README.md", "app/README.md", "app/stage.tfvars", "app/nested/main.tf"},
		},
		"a script":             {root: script, matter: []string{"README.md", "other/main.tf", "app/README.md"}, doNot: []string{"untracked"}},
		"a script of a module": {root: local, more: map[string]string{"modules/net/main.tf": script}, matter: []string{"README.md"}},
		"a script in a repository that is not uploaded": {root: script, isLarge: true, matter: []string{"app/README.md"}, doNot: []string{"README.md"}},
		"a folder around the root":                      {root: output(`"${path.module}/.."`), matter: []string{"README.md"}},
		"dirname":                                       {root: output(`dirname(` + unknown + `)`), matter: []string{"README.md"}},
		"an unknown path":                               {root: output(`file(` + unknown + `)`), matter: []string{"README.md"}},
		"a template that reads files": {
			root: output(`templatefile("web.tpl", {})`), more: map[string]string{"app/web.tpl": `${file(name)}`}, matter: []string{"README.md"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			repos := gittest.New(t)
			top, files, dir := repos.Git("r", "rev-parse", "--show-toplevel"), maps.Clone(common), "app"
			if tt.isAtTop {
				dir = "."
			}
			files[filepath.Join(dir, "main.tf")] = cmp.Or(tt.root, "#")
			if maps.Copy(files, tt.more); tt.isLarge {
				noise := make([]byte, 2*maxRepository)
				rand.Read(noise)
				files["large"] = string(noise)
			}
			t.Chdir(top)
			for name, text := range files {
				filetest.Put(t, name, text)
			}
			repos.Git("r", "add", "--all")
			o := tt.options
			o.Repository, o.WithDigest = true, true
			packed, err := o.Pack(dir)
			if err != nil {
				t.Fatal(err)
			}
			for wanted, names := range map[bool][]string{false: tt.matter, true: append(tt.doNot, ".git/unread")} {
				for _, name := range names {
					before, existed := files[name]
					filetest.Put(t, name, before+"\n# edited")
					if same, err := new(Cache).Matches(dir, o, packed.Digest); same != wanted || err != nil {
						t.Errorf("after an edit of %s, the digest matches: %t, error %v", name, same, err)
					}
					if filetest.Put(t, name, before); !existed && os.Remove(name) != nil {
						t.Fatal("cannot remove", name)
					}
				}
			}
		})
	}
}

func TestDigestIsTheSameInEveryClone(t *testing.T) {
	files := map[string]string{"app/main.tf": `output "o" { value = file("run.sh") }`, "app/real.txt": "a"}
	var clones []string
	for range 2 {
		dir := filepath.Join(filetest.Tree(t, files), "app")
		if err := os.Symlink("real.txt", dir+"/run.sh"); err != nil {
			t.Fatal(err)
		}
		clones = append(clones, dir)
	}
	packed, err := Options{WithDigest: true}.Pack(clones[0])
	if err != nil {
		t.Fatal(err)
	}
	for mode, wanted := range map[os.FileMode]bool{0o664: true, 0o600: true, 0o700: false} {
		if err := os.Chmod(clones[1]+"/real.txt", mode); err != nil {
			t.Fatal(err)
		}
		if same, err := new(Cache).Matches(clones[1], Options{}, packed.Digest); same != wanted || err != nil {
			t.Errorf("with the mode %o of a link's target, the digest matches: %t, error %v", mode, same, err)
		}
	}
}
