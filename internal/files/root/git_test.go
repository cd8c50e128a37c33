package root

import (
	"strconv"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestAsksGit(t *testing.T) {
	provisioner := func(command string) string {
		return "resource \"terraform_data\" \"a\" {\n  provisioner \"local-exec\" {\n    command = " + strconv.Quote(command) + "\n  }\n}\n"
	}
	const external = `data "external" "a" { program = ["sh", "${path.module}/bin/tag.sh"] }`
	for name, row := range map[string]struct{ config, script, want string }{
		"a provisioner":           {provisioner("echo $(git rev-parse HEAD)"), "", "main.tf:2"},
		"backticks":               {provisioner("echo `git describe`"), "", "main.tf:2"},
		"a script":                {external, "echo \"$( git describe --tags )\"", "main.tf:1"},
		"another line's fallback": {external, "mkdir out || true\necho $(git log -1)", "main.tf:1"},
		"a default":               {provisioner("echo $${TAG:-$(git rev-parse HEAD)}"), "", ""},
		"an alternative":          {provisioner("echo $(git describe || true)"), "", ""},
		"a comment":               {external, "# was $(git rev-parse HEAD)", ""},
		"a clone":                 {external, "git clone \"$URL\" . || exit\necho $(git rev-parse HEAD)", ""},
		"a remote":                {provisioner("echo $(git ls-remote origin)"), "", ""},
		"a failure that shows":    {provisioner("git rev-parse HEAD"), "", ""},
		"text for a machine":      {`resource "a_vm" "external" { user_data = "echo $(git rev-parse HEAD)" }`, "", ""},
		"a script that is unused": {provisioner("true"), "echo $(git rev-parse HEAD)", ""},
		"a broken file":           {`data {`, "", ""},
	} {
		dir := filetest.Tree(t, map[string]string{"main.tf": row.config, "bin/tag.sh": row.script})
		if got := AsksGit(dir); got != row.want {
			t.Errorf("%s: %q, want %q", name, got, row.want)
		}
	}
}
