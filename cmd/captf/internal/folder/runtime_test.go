//go:build integration

package folder

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/files/usage"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/shell"
)

// bare runs a script in dir, in which tf is the runtime.
func bare(t *testing.T, runtime tools.Runtime, dir, script string) {
	t.Helper()
	sh(t, dir, `tf() { CHECKPOINT_DISABLE=1 `+shell.Quote(runtime.Path)+` "$@"; }; `+script)
}

// typed has type constraints, values that fit them, and for_each expressions over such a variable V.
var typed = []struct{ types, values, uses []string }{
	{[]string{"number", "string", "any"}, []string{`1`, `"1"`, `"01"`, `2.50`}, []string{`{ k = V == 1 ? "red" : "blue" }`, `{ k = V == "1" }`, `{ k = V }`}},
	{[]string{"bool", "string"}, []string{`true`, `"true"`, `"false"`}, []string{`{ k = V == true }`, `{ k = V != "true" }`}},
	{[]string{"set(string)"}, []string{`["b", "a", "b"]`, `[2, 1]`}, []string{`V`, `{ k = join("-", V) }`}},
	{[]string{"list(number)", "list(string)", "list", "set(number)", "tuple([string, number])"}, []string{`[2, "1"]`, `["01", 1]`}, []string{`{ for k, v in V : k => v == 1 }`}},
	{[]string{"map(number)", "map(any)", "map", "object({ a = string })", `object({ a = number, c = optional(string, "x") })`},
		[]string{`{ a = 1, b = "02" }`, `{ a = "1" }`}, []string{`V`, `{ k = V.a == 1 }`, `{ k = try(V.c, "none") }`, `{ k = lookup(V, "b", 3) }`}},
}

// TestPathsAreThoseOfTheRuntime gives random variables their values in each way, and builds paths from them.
func TestPathsAreThoseOfTheRuntime(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	files := map[string]string{}
	for i := range 120 {
		kind, name := typed[random.IntN(len(typed))], fmt.Sprintf("v%d", i)
		module, values := "main.tf", "terraform.tfvars"
		if random.IntN(2) == 0 {
			module, values = "m/main.tf", "call.tf"
		}
		given := pick(pick(kind.values...), pick(kind.values...), "null", "")
		if given != "" {
			files[values] += name + " = " + given + "\n"
		}
		files[module] += fmt.Sprintf(`
variable %[1]q {
  type     = %s
  default  = %s
  nullable = false
}
resource "terraform_data" %[1]q {
  for_each = %[4]s
  input    = fileexists("at-%[1]s-${each.key}-${each.value}") ? "" : "at-%[1]s-${each.key}-${each.value}"
}
`, name, pick(kind.types...), pick(kind.values...), strings.ReplaceAll(pick(kind.uses...), "V", "var."+name))
	}
	files["call.tf"] = "module \"m\" {\nsource = \"./m\"\n" + files["call.tf"] + "}\n"

	for _, runtime := range tools.EitherRuntime(t) {
		dir := filetest.Tree(t, files)
		bare(t, runtime, dir, `tf init; tf plan -no-color > plan; grep -o 'at-v[^"]*' plan > paths`)
		planned, errRead := os.ReadFile(filepath.Join(dir, "paths"))
		used, err := usage.Of(usage.Source{Dir: dir})
		if err := errors.Join(errRead, err); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, read := range used.Reads {
			got = append(got, filepath.Base(read.Path))
		}
		slices.Sort(got)
		if diff := cmp.Diff(slices.Sorted(strings.FieldsSeq(string(planned))), got); diff != "" {
			t.Errorf("paths (-%s +evaluated):\n%s", runtime.Name, diff)
		}
	}
}

func TestSavedPlanIsLeftOut(t *testing.T) {
	var other bytes.Buffer
	w := zip.NewWriter(&other)
	_, err := w.Create("tfplan.py")
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	for _, runtime := range tools.Runtimes(t) {
		dir := filetest.Tree(t, map[string]string{"main.tf": `resource "terraform_data" "a" {}`, "tfplan.zip": other.String()})
		bare(t, runtime, dir, `tf plan -out any.name`)
		u, err := (Options{}).Pack(dir)
		if err != nil || u.Files["any.name"] != nil || u.Files["tfplan.zip"] == nil {
			t.Errorf("%s: the upload has %q, error %v", runtime.Name, u.Paths, err)
		}
	}
}
