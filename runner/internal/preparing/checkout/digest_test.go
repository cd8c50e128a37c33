package checkout

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDigestLeavesOutOnlyOtherRoots(t *testing.T) {
	files := map[string]string{
		"envs/prod/main.tf": `module "a" { source = "../../modules/a" }
			locals { text = file("../stage/shared.txt") }`,
		"envs/stage/main.tf":  `module "c" { source = "../../modules/c" }`,
		"envs/linked/main.tf": "",
		"modules/a/main.tf":   `module "b" { source = "../b" }`,
		"modules/b/main.tf":   `locals { text = file("${path.module}/../data/${var.name}/a.txt") }`,
		"modules/c/main.tf":   "",
		"modules/data/x/a.tf": "",
	}
	digest := func(changed string) string {
		t.Helper()
		tree := t.TempDir()
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		write := func(name, text string) {
			check(os.MkdirAll(filepath.Dir(filepath.Join(tree, name)), 0o700))
			check(os.WriteFile(filepath.Join(tree, name), []byte(text), 0o600))
		}
		for name, text := range files {
			write(name, text)
		}
		write(changed, files[changed]+"\n# changed\n")
		check(os.Symlink("../linked/main.tf", filepath.Join(tree, "envs/prod/linked.tf")))
		sum, err := Digest(tree, "envs/prod", "https://example.test/team/infra.git")
		check(err)
		return sum
	}
	before := digest(".git/HEAD")
	for changed, counts := range map[string]bool{
		"envs/stage/main.tf":    false,
		"envs/stage/notes/a.md": false,
		"envs/prod2/main.tf":    false,
		"modules/c/main.tf":     false,
		"envs/prod/script.sh":   true,
		"envs/stage/shared.txt": true,
		"envs/linked/main.tf":   true,
		"modules/b/main.tf":     true,
		"modules/data/x/a.txt":  true,
		"scripts/deploy.sh":     true,
	} {
		if differs := digest(changed) != before; differs != counts {
			t.Errorf("a change to %s changes the digest: %t", changed, differs)
		}
	}

	for config, counts := range map[string]bool{
		`locals { a = file("${dirname(abspath(path.root))}/stage/a.txt") }`: true,
		`locals { envs = "${path.root}/.." }`:                               true,
		`# dirname(path.cwd) is not used`:                                   false,
	} {
		files["modules/b/main.tf"] = config
		differs := digest(".git/HEAD") != digest("modules/c/a.txt")
		if differs != counts {
			t.Errorf("with %s, a file of another module changes the digest: %t", config, differs)
		}
	}

	files["modules/b/main.tf"] = `module "c" { source = "git::ssh://git@example.test/team/infra//modules/c?ref=main" }`
	if digest(".git/HEAD") == digest("modules/c/main.tf") {
		t.Error("a module that is called by the repository's address does not count")
	}
}
