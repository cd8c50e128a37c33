package terragrunt

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func checkTerragrunt(t *testing.T, name, text string) (string, error) {
	dir := t.TempDir()
	for name, text := range map[string]string{"main.tf": "", name: text} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Check(dir, []string{"n"})
}

func TestTerragruntInputs(t *testing.T) {
	const refused, doubted = "nothing but its inputs sets n", "none of them sets n"
	for _, tt := range []struct{ text, err, warning string }{
		{text: "terraform {\n source = \".\"\n}\ninputs = { n = dependency.a.outputs.n }", err: refused},
		{text: "\ufeffinputs = {\r\n\t\"n\" : 3\r\n}\r\n", err: refused},
		{text: "\xff\xfe" + strings.Join(strings.Split("inputs = { n = 3 }", ""), "\x00") + "\x00", err: refused},
		{text: "# gr\xf6\xdfe\ninputs = { n = 3 }", err: refused},
		{text: "locals {\n a = { n = 3 }\n}\ninputs = merge(x(), (true ? {} : local.a))", err: refused},
		{text: `{"inputs": {"n": 3}}`, err: refused},
		{text: `inputs = { m = "hunter2`, err: "may set n (terragrunt.hcl:1"},
		{text: "# n = 3\ninputs = { tags = { n = 3 } }", warning: "is not read"},
		{text: "", warning: "is not read"},
		{text: "include \"root\" {\n}", warning: doubted},
		{text: "inputs = { (local.key) = 3 }", warning: doubted},
		{text: "locals {\n a = local.a\n}\ninputs = local.a", warning: doubted},
	} {
		name := "terragrunt.hcl"
		if strings.HasPrefix(tt.text, "{") {
			name += ".json"
		}
		warning, err := checkTerragrunt(t, name, tt.text)
		wrongError := err != nil && (!strings.Contains(err.Error(), tt.err) || strings.Contains(err.Error(), "hunter2"))
		if wrongError || (err != nil) != (tt.err != "") || !strings.HasSuffix(warning, tt.warning) {
			t.Errorf("%q: warning %q, error %v", tt.text, warning, err)
		}
	}
}

func TestIncludedTerragruntInputs(t *testing.T) {
	for path, refused := range map[string]bool{
		`find_in_parent_folders("root.hcl")`: true,
		`"../../root.hcl"`:                   true,
		`find_in_parent_folders()`:           false,
		`local.path`:                         false,
	} {
		dir := filetest.Tree(t, map[string]string{
			"root.hcl":                 "inputs = { n = 3 }",
			"envs/terragrunt.hcl":      "inputs = { m = 3 }",
			"envs/prod/terragrunt.hcl": "include { path = " + path + " }",
			"envs/prod/main.tf":        "",
		})
		if _, err := Check(filepath.Join(dir, "envs/prod"), []string{"n"}); (err != nil) != refused {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestTerragruntInputIsFoundBesideAnyExpression(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"{", "}", "(", ")", "merge(", ",", "local", ".a", "[0]", "null", "=", "1", `"`, "{ (null) = 1 }", "\n", "\xff"}
	for range 300 {
		var other strings.Builder
		for range random.IntN(5) {
			other.WriteString(pieces[random.IntN(len(pieces))])
		}
		text := "inputs = merge({ n = 3 }, " + other.String() + ")"
		if _, err := checkTerragrunt(t, "terragrunt.hcl", text); err == nil {
			t.Errorf("%q is not refused", text)
		}
	}
}
