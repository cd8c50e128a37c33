package root

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestAbove reads one file of the module root/m. The paths that it wants are relative to the folder around root.
func TestAbove(t *testing.T) {
	const hcl, json = "main.tf", "main.tf.json"
	for name, row := range map[string]struct{ file, text, want string }{
		"a source starts at its module": {hcl, `module "a" { source = "../../a" }`, "a"},
		"so does path.module":           {hcl, `locals { x = file("${path.module}/../../a") }`, "a"},
		"another path starts at either": {hcl, `resource "x" "y" { source = "../a" }`, "a root/a"},
		"down and up":                   {hcl, `module "a" { source = "./x/../../a" }`, "root/a"},
		"path.root":                     {hcl, `locals { x = file("${path.root}/../a") }`, "a root/a"},
		"unknown directory":             {hcl, `locals { x = "cp ${var.dir}/../a ." }`, "a root/a"},
		"null where a path begins":      {hcl, `locals { x = "${null}/../a" }`, "a root/a"},
		"nested template":               {hcl, `locals { x = "${file("../a")}" }`, "a root/a"},
		"heredoc":                       {hcl, "locals {\n  x = <<-EOT\n    cd ../a && make\n  EOT\n}\n", "a root/a"},
		"in a command":                  {hcl, `locals { x = "tar -C=../a 'b/../c'" }`, "a root/a"},
		"broken file":                   {hcl, "module \"a\" {\n source = \"../../a\"\n}\nx = = 1\n", "a"},
		"json":                          {json, `{"module":[{"a":[{"source":"..\/..\/a"}]}]}`, "a"},
		"json, deeper than a source":    {json, `{"module":{"a":{"source":{"x":"../a"}}}}`, "a root/a"},
		"json, path.module":             {json, `{"locals":{"x":"${path.module}/../../a"}}`, "a"},
		"json, no template":             {json, `{"locals":{"x":"%{ if ../a"}}`, "a root/a"},

		"inside":              {hcl, `module "a" { source = "./modules/a" }`, ""},
		"unknown name within": {hcl, `locals { x = "a-${var.n}/${var.m}/../../x" }`, ""},
		"comment":             {hcl, "# ../../x\n", ""},
		"absolute":            {hcl, `locals { x = "/a/../../b" }`, ""},
		"address":             {hcl, `locals { x = "https://example.test/a/../b" }`, ""},
		"dots in a name":      {hcl, `locals { x = "a../b ...//c" }`, ""},
		"another file":        {"x.txt", "../../x", ""},
		"too deep to parse":   {hcl, "x = " + strings.Repeat("[", 20_000) + `"../x"` + strings.Repeat("]", 20_000), ""},
	} {
		top := write(t, map[string]string{"root/m/" + row.file: row.text})
		found, err := Above(filepath.Join(top, "root/m"), filepath.Join(top, "root"))
		var paths []string
		for _, p := range found {
			paths = append(paths, strings.TrimPrefix(filepath.Join(p.Dir, p.Glob), top+"/"))
		}
		slices.Sort(paths)
		if got := strings.Join(slices.Compact(paths), " "); err != nil || got != row.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, row.want)
		}
	}
}
