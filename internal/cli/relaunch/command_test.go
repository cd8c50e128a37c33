package relaunch

import (
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestCommandKeepsScopeAndGuards(t *testing.T) {
	old := launch.Run{Op: naming.Apply, Approval: `{"GuardDeletes":true,"ExpectPlan":"p3:1"}`, Scope: &naming.Scope{Targets: []string{"a.b[0]"}}}
	destroy := Command{Op: naming.Destroy, Flags: []Flag{{Name: "deadline", Value: "10m"}}}.Approving("p3:1")
	for want, c := range map[string]Command{
		"apply prod --image IMAGE -f ROOT --target 'a.b[0]' --guard-deletes --approve p3:1 OTHER_FLAGS": Of(old, Decode("damaged", nil)),
		"plan prod --deadline 10m --destroy":                       destroy.Plan(),
		"destroy prod --approve p3:1 --deadline 20m0s":             destroy.After(launch.Outcome{Reason: "deadline"}),
		"destroy prod --deadline 10m --approve p3:1":               destroy.After(launch.Outcome{Reason: "deadline", Untouched: true}),
		"destroy prod --deadline 10m --approve p3:1 --memory MORE": destroy.After(launch.Outcome{Reason: launch.ReasonOOMKilled}),
	} {
		if got := c.Line("captf", "prod"); got != "captf launch "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestShellReadsEachTextAsItWasGiven(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"'", `"`, " ", "$x", "`", `\`, "}", ";", "*", "é", "-"}
	for range 30 {
		text := pieces[random.IntN(len(pieces))] + pieces[random.IntN(len(pieces))]
		c := Command{Op: naming.Exec, Exec: []string{text}, Flags: []Flag{{Name: "note", Value: text}, {Name: "var", Value: text, Withheld: true}}}
		cmd := exec.Command("sh", "-c", c.Line("printf '%s|'", "prod"))
		cmd.Env = []string{"TF_VAR_" + strings.Map(inShellName, text) + "=a b"}
		got, err := cmd.Output()
		if want := strings.ReplaceAll("launch|exec|prod|--note|T|--var|T=a b|--|T|", "T", text); err != nil || string(got) != want {
			t.Errorf("got %s, error %v; want %s", got, err, want)
		}
	}
}
