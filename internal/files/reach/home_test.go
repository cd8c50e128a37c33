package reach

import (
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func homeOf(t *testing.T, file, text string) (h Home) {
	h.AddModule(filetest.Tree(t, map[string]string{file: text}), nil)
	return h
}

func TestFoldersThatAFilesetLists(t *testing.T) {
	for expression, want := range map[string]string{
		`fileset("~/certs", "*")`:                    "~/certs",
		`fileset(pathexpand("~/certs/"), "**/*.a")`:  "~/certs",
		`fileset(pathexpand("~/certs"), var.glob)`:   "~/certs",
		`fileset("${pathexpand("~")}/certs", "*")`:   "~/certs",
		`fileset(pathexpand("~"), "certs/a*/*")`:     "~/certs",
		`[for f in fileset("~/my certs", "*") : f]`:  "~/my certs",
		`fileset(pathexpand("~"), "*")`:              "",
		`fileset(pathexpand("~/../etc"), "*")`:       "",
		`fileset(pathexpand("~/${var.a}"), "*")`:     "",
		`fileset(var.a, "~/certs/*")`:                "",
		`fileset("certs", "*") # fileset("~/a","*")`: "",
		`fileset("~/certs")`:                         "",
		`join("~/certs", "*")`:                       "",
	} {
		if got := strings.Join(homeOf(t, "main.tf", "locals {\n a = "+expression+"\n}").Listed, " "); got != want {
			t.Errorf("%s lists %q, want %q", expression, got, want)
		}
	}
	if got := homeOf(t, "main.tf.json", `{"locals": {"a": "${fileset(pathexpand(\"~/certs\"), \"*\")}"}}`).Listed; !slices.Equal(got, []string{"~/certs"}) {
		t.Errorf("JSON lists %q", got)
	}
}

func TestPathsBelowHome(t *testing.T) {
	for text, want := range map[string]string{
		`provider "aws" { shared_config_files = ["~/.aws/config"] }`:           "~/.aws/config",
		`locals { a = "cat ~/.vault-token | login" }`:                          "",
		`locals { a = "~/my certs" }`:                                          "~/my certs",
		`locals { a = file("~/certs/${var.a}") }`:                              "~/certs",
		`locals { a = file("${pathexpand("~")}/a") }`:                          "~/a",
		"terraform {\n backend \"s3\" { a = \"~/a\" }\n}":                      "~/a",
		"terraform {\n backend \"kubernetes\" { config_path = \"~/kube\" }\n}": "",
		`locals { a = fileset(pathexpand("~"), "*.crt") }`:                     "~/*.crt",
		`variable "a" { description = "such as ~/a" }`:                         "",
		`locals { a = "~> 1.0" } # ~/a`:                                        "",
	} {
		if got := strings.Join(slices.Compact(homeOf(t, "main.tf", text).Paths), " "); got != want {
			t.Errorf("%s names %q, want %q", text, got, want)
		}
	}
}

func TestAnyTextNamesOnlyPathsBelowHome(t *testing.T) {
	pieces := strings.Fields(`fileset( pathexpand( ) , "~ "~/a" "~/.." /.. " "*" ${ } null 1 [ ] var.a ? : true`)
	random, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	for range 500 {
		text := "a = fileset("
		for range random.IntN(8) {
			text += pieces[random.IntN(len(pieces))]
		}
		filetest.Put(t, filepath.Join(dir, "main.tf"), text+`, "*")`)
		var h Home
		h.AddModule(dir, nil)
		for _, name := range slices.Concat(h.Paths, h.Words, h.Listed) {
			if !strings.HasPrefix(filepath.Clean(name), "~/") {
				t.Errorf("%s names %q", text, name)
			}
		}
	}
}

func TestAnyDefaultLeavesTheOtherPathsAlone(t *testing.T) {
	values := []string{`"~/a"`, `["ä", "~/a"]`, `{ k = "cat ~/a" }`, "<<-E\n ~/a\nE\n", `"%{~ if true ~}~/a%{~ endif ~}"`, `("~/a")`, "null"}
	random, dir := rand.New(rand.NewPCG(3, 4)), t.TempDir()
	for range 100 {
		blocks := []string{`locals { b = "~/b" }`, "# ü ~", "variable a {\n default = " + values[random.IntN(len(values))] + "\n}"}
		random.Shuffle(len(blocks), func(i, j int) { blocks[i], blocks[j] = blocks[j], blocks[i] })
		filetest.Put(t, filepath.Join(dir, "main.tf"), strings.Join(blocks, "\n"))
		var h Home
		h.AddModule(dir, map[string][]string{"a": {"x"}})
		if got := slices.Compact(append(h.Paths, h.Words...)); !slices.Equal(got, []string{"~/b"}) {
			t.Errorf("%q names %q", blocks, got)
		}
	}
}
