package invocation

import (
	"strings"
	"testing"
)

func TestCommandsThatEditAState(t *testing.T) {
	for want, lines := range map[[2]bool][]string{
		{true, true}: {"workspace delete -force pr", "env delete pr", "-chdir=app workspace delete pr"},
		{true, false}: {
			"import a.b c", "taint a.b", "untaint a.b", "state rm list", "state mv a.b a.c", "state push f", "state replace-provider a b", "state listen",
			"init -migrate-state", "init -input=false --force-copy", "TF_CLI_ARGS_init='-force-copy' init", "TF_CLI_ARGS=-migrate-state init",
		},
		{false, false}: {
			"", "state list", "state ls", "state show a.b", "state pull", "state identities -json", "workspace select delete", "workspace new deleted",
			"init", "init -reconfigure", "init -backend-config=key=no-force-copy", "TF_CLI_ARGS_init=-force-copy output", "force-unlock id", "plan",
		},
	} {
		for _, line := range lines {
			args, env := strings.Fields(line), map[string]string{}
			if strings.HasPrefix(line, "TF_") {
				name, value, _ := strings.Cut(args[0], "=")
				args, env[name] = args[1:], value
			}
			if in, _ := Parse(args, func(name string) string { return env[name] }); [2]bool{in.EditsState, in.DeletesWorkspace} != want {
				t.Errorf("%q gives %+v", line, in)
			}
		}
	}
}
