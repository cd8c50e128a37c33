package relaunch

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/text/table"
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

// paste runs a command in a shell as a terminal has shown it, and returns the arguments that its program gets.
func paste(shell, command string, env []string) ([]string, error) {
	cmd := exec.Command(shell, "-c", table.Printable(command))
	cmd.Env = append([]string{}, env...)
	out, err := cmd.Output()
	return strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"), err
}

const printArgs = `printf '%s\000'`

func TestShellReadsEachTextAsItWasGiven(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"'", `"`, " ", "$x", "`", `\`, "}", ")", ";", "*", "é", "-", "_", "%s", "!", "1", "_2d_", "名", "前",
		"\u3000", "\u00a0", "\u200b", "\u202e", "\t", "\n", "\r", "\x1b", "\xff"}
	placeholder := regexp.MustCompile(`\$\{(\w+)\?\}"$`)
	keyOf := map[string]string{} // by placeholder
	var env []string
	built, typed := Command{Op: naming.Exec}, []string{"launch", "exec", "prod"}
	want := slices.Clone(typed)
	texts := []string{"db-name", "db_name", "db_2d_name", "名前", "地域", "a\n\n", "-\t", strings.Join(pieces, "")}
	for range 40 {
		text := ""
		for range 1 + random.IntN(4) {
			text += pieces[random.IntN(len(pieces))]
		}
		texts = append(texts, text)
	}
	for _, text := range texts {
		key := strings.ToValidUTF8(text, "?") // as in every configuration
		variable := Flag{Name: "var", Value: key, Withheld: true, OverridesShell: random.IntN(2) == 0}
		value := fmt.Sprintf("value of %x", key)
		for _, line := range []string{variable.text(), Typed("", []string{"--var", key + "=secret"})} {
			name := placeholder.FindStringSubmatch(line)[1]
			if other, taken := keyOf[name]; taken && other != key {
				t.Errorf("%q and %q share the placeholder %s", key, other, name)
			}
			keyOf[name] = key
			env = append(env, name+"="+value)
		}
		built.Flags = append(built.Flags, Flag{Name: "replace", Value: text}, variable)
		typed = append(typed, "--replace", text, "--var", key+"=secret")
		want = append(want, "--replace", text, "--var", key+"="+value)
	}
	built.Exec = texts
	typed, want = slices.Concat(typed, []string{"--"}, texts), slices.Concat(want, []string{"--"}, texts)
	for _, shell := range []string{"sh", "bash"} {
		for _, command := range []string{built.Line(printArgs, "prod"), Typed(printArgs, typed)} {
			got, err := paste(shell, command, env)
			if diff := cmp.Diff(want, got); diff != "" || err != nil {
				t.Errorf("%s: error %v (-given +pasted)\n%s", shell, err, diff)
			}
		}
	}
}

func TestShellRefusesACommandWithoutItsValues(t *testing.T) {
	for _, flag := range []string{"--var=env=live", "--backend-config=key=a", "--token=a"} {
		if got, err := paste("sh", Typed(printArgs, []string{flag}), []string{"TF_VAR_env=stage"}); err == nil {
			t.Errorf("%s is pasted as %q", flag, got)
		}
	}
}
