package root

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// scramble joins pieces of HCL and JSON at random.
func scramble(random *rand.Rand) string {
	pieces := []string{"hunter2", `"hunter2"`, "x = ", `"x":`, "1", "\n", "(", ")", "[", "]", "{", "}", ",", `"`, "${", "#", "/*", `\`, "<<E\n", "\nE\n"}
	var text strings.Builder
	for range 1 + random.IntN(7) {
		text.WriteString(pieces[random.IntN(len(pieces))])
	}
	return text.String()
}

func TestErrorsOfInputsQuoteNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		for _, name := range []string{"a.tfvars", "a.json"} {
			text := "x = " + scramble(random)
			if hclfile.IsJSON(name) {
				text = `{"x":` + scramble(random)
			}
			var in Inputs
			err := in.Add(VarFile{Name: name, Content: []byte(text)})
			if err != nil && (strings.Contains(err.Error(), "hunter2") || !strings.HasPrefix(err.Error(), name)) {
				t.Fatalf("%q: %v", text, err)
			}
		}
	}
}

func TestAssignSetsOneVariable(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 5000 {
		for _, kind := range []string{"string", "any"} {
			value := scramble(random)
			file, err := Variable{Type: kind}.Assign("v", value)
			if err != nil && kind == "any" {
				continue
			}
			var in Inputs
			if err := in.Add(file); err != nil || !slices.Equal(in.Names(), []string{"v"}) {
				t.Fatalf("%q as %s sets %v: %v", value, kind, in.Names(), err)
			}
			if got := in.Leaves("v"); kind == "string" && !slices.Equal(got, []string{value}) {
				t.Fatalf("the text %q became %q", value, got)
			}
		}
	}
}

func TestSecretsOfCalledModules(t *testing.T) {
	const modules = `
-- outer/main.tf.json --
{"variable": {"in": {}}, "module": {"inner": {"source": "../inner", "hidden": "${var.in}", "shown": "plain"}}}
-- inner/main.tf --
variable "hidden" {
  sensitive = true
  validation { condition = true }
}
variable "shown" { sensitive = false }
`
	const given = `{"text": "t", "db": {"user": "u", "word": "w"}, "dbs": {"a": {"user": "ua", "word": "wa"}}, "none": null}`
	const rest = "variable \"unset\" { default = \"d\" }\nlocals {\n  db = var.db\n  a = [local.b, var.text]\n  b = local.a\n}\n"
	for arguments, want := range map[string][]string{
		`in = var.text`:                             {"t"},
		`in = "constant"`:                           {"constant"},
		`in = var.unset`:                            {"d"},
		`in = var.db`:                               {"u", "w"},
		`in = local.db["word"]`:                     {"w"},
		`in = "x${trimspace(var.db.word)}"`:         {"w"},
		`in = { a = "constant", b = var.text }`:     {"constant", "t"},
		`in = local.a`:                              {"t"},
		"for_each = var.dbs\nin = each.value.word":  {"wa"},
		"for_each = var.none\nin = each.value.word": nil,
		`in = random_password.p.result`:             nil,
		`other = var.text`:                          nil,
	} {
		dir := t.TempDir()
		if err := txtar.Write(txtar.Parse([]byte(modules)), dir); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(rest+"module \"outer\" {\n"+arguments+"\n}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		var in Inputs
		if err := in.Add(VarFile{Name: "given", Content: []byte(given)}); err != nil {
			t.Fatal(err)
		}
		got, err := Tree{"": dir, "outer": dir + "/outer", "outer.inner": dir + "/inner"}.Secrets(&in)
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got)\n%s", arguments, err, diff)
		}
	}
}
