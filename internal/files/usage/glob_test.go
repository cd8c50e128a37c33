package usage

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestWhichListingsFindAFileOfTheRoot(t *testing.T) {
	const packs = "data \"archive_file\" \"a\" {\n source_dir = path.module\n"
	for text, want := range map[string]struct{ surely, maybe bool }{
		`locals { a = fileset(path.module, "*.{json,yaml}") }`: {true, true},
		`locals { a = fileset("${path.module}/..", "**") }`:    {true, true},
		packs + "}":                                                  {true, true},
		packs + "excludes = [\"*.tfvars*\"]\n}":                      {false, true},
		`locals { a = fileset(path.module, data.a.b.c) }`:            {false, true},
		`locals { a = fileset(data.a.b.c, "*.json") }`:               {false, true},
		"module \"m\" {\n source = \"a/b/c\"\n dir = path.module\n}": {false, true},
		`locals { a = fileset(path.module, "t/*.tpl") }`:             {},
		`locals { a = fileset("${path.module}/t", "**") }`:           {},
		`locals { a = fileset(data.a.b.c, "*.tpl") }`:                {},
	} {
		dir := filetest.Tree(t, map[string]string{"main.tf": text})
		u, err := Of(Source{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if surely, maybe := u.Lists(dir + "/~0001-a.auto.tfvars.json"); surely != want.surely || maybe != want.maybe {
			t.Errorf("%s: surely %t, maybe %t", text, surely, maybe)
		}
	}
}
