package terragrunt

import (
	"cmp"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// folderWith returns a root with this configuration, below one that it may include.
func folderWith(t *testing.T, text, parent string) string {
	name := "prod/terragrunt.hcl"
	if strings.HasPrefix(text, "{") {
		name += ".json"
	}
	return filepath.Join(filetest.Tree(t, map[string]string{"root.hcl": parent, name: text, "prod/main.tf": ""}), "prod")
}

func TestSettings(t *testing.T) {
	const (
		include   = "include { path = find_in_parent_folders(\"root.hcl\") }\n"
		arguments = "terraform {\n extra_arguments \"vars\" {}\n}"
		elsewhere = `terraform { source = "../module" }`
	)
	for _, tt := range []struct {
		text, parent, want string
		allSet             bool
	}{
		{text: elsewhere, allSet: true, want: "names a source"},
		{text: `terraform { source = "git::https://u:hunter2@git.test/a//." }`, want: "names a source"},
		{text: `terraform { source = local.source }`, want: "names a source"},
		{text: `{"terraform": [{"source": "../module"}]}`, want: "names a source"},
		{text: include, parent: elsewhere, want: "names a source"},
		{text: include + `terraform { source = "." }`, parent: elsewhere},
		{text: `terraform { source = "..//prod" }`},
		{text: `terraform { source = "${get_terragrunt_dir()}//." }`},
		{text: arguments, want: "extra_arguments may set n"},
		{text: arguments, allSet: true},
		{text: include, parent: arguments, want: "extra_arguments may set n"},
		{text: `{"terraform": {"extra_arguments": {"vars": {}}}}`, want: "extra_arguments may set n"},
		{text: `include { path = "${get_repo_root()}/root.hcl" }`, want: "cannot be found or read"},
		{text: `include { path = "${get_repo_root()}/root.hcl" }`, allSet: true, want: "any backend of an included file"},
		{text: "inputs = {", allSet: true, want: "cannot be parsed"},
		{text: `generate "backend" { contents = file("state.tpl") }`, want: "backend that it generates"},
		{text: "\ufeffgenerate \"state\" {\r\n contents = <<EOF\r\nbackend \"s3\" { key = \"${f()}\" }\r\nEOF\r\n}", want: "backend that it generates"},
		{text: include, parent: `generate = { a = { path = "backend.tf" } }`, want: "backend that it generates"},
		{text: `{"generate": {"backend": {"contents": "hunter2"}}}`, want: "backend that it generates"},
		{text: "generate \"provider\" { path = \"provider.tf\" }\ninputs = { backend = 1 }"},
		{text: include, parent: "inputs = {", want: "cannot be found or read"},
		{text: include, parent: "inputs = { m = 1 }"},
		{text: "remote_state {}", want: "remote_state"},
		{text: include, parent: "remote_state = local.common.remote_state", want: "remote_state"},
		{text: "# remote_state {}\ninputs = { source = 1, extra_arguments = 2 }"},
	} {
		dir := folderWith(t, tt.text, tt.parent)
		unset := []string{"n"}
		if tt.allSet {
			unset = nil
		}
		err := cmp.Or(CheckSettings(dir, unset), CheckRemoteState(dir))
		wrongError := err != nil && (!strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "hunter2"))
		if wrongError || (err != nil) != (tt.want != "") {
			t.Errorf("%q below %q: got %v, want %q", tt.text, tt.parent, err, tt.want)
		}
	}
}

func TestRemoteStateIsFoundBesideAnySettings(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	values := []string{"null", "1", `""`, "[]", "[null, {}]", "{ (null) = 1 }", "{ path = null }", "{ source = [] }", "f()", "local.a"}
	forms := []string{"include = V", "terraform = V", "include { path = V }", "terraform { source = V }"}
	for range 100 {
		text := strings.Replace(forms[random.IntN(len(forms))], "V", values[random.IntN(len(values))], 1) + "\nremote_state {}"
		dir := folderWith(t, text, "")
		_ = CheckSettings(dir, []string{"n"}) // it must not panic
		if CheckRemoteState(dir) == nil {
			t.Errorf("%q is not refused", text)
		}
	}
}
