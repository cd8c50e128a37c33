package passenv

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/captf/captf-runner/runner/naming"
)

// limitingFlags are the runtimes' flags that keep resources out of an operation.
var limitingFlags = []string{"target", "target-file", "exclude", "exclude-file"}

// CheckCLIArgs returns an error if TF_CLI_ARGS or the operation's own variable is meant to keep resources out of an
// apply or a destroy. No runtime gets those variables, so the run would change the resources. A run may go on if it
// has targets of its own, or if somebody reviews its plan.
func CheckCLIArgs(getenv func(string) string, op naming.Op, scope *naming.Scope, reviewed bool) error {
	changes := op == naming.Apply || op == naming.Destroy
	if !changes || scope.Targeted() || reviewed {
		return nil
	}
	for _, variable := range []string{"TF_CLI_ARGS", "TF_CLI_ARGS_" + string(op)} {
		for _, word := range shellWords(getenv(variable)) {
			flag, _, _ := strings.Cut(word, "=")
			if strings.HasPrefix(flag, "-") && slices.Contains(limitingFlags, strings.TrimLeft(flag, "-")) {
				return fmt.Errorf("%s has %s, but the runtime never gets that variable, so the %s would cover all resources: "+
					"name the resources to change with --target, or unset the variable", variable, flag, op)
			}
		}
	}
	return nil
}

// shellWords splits text at spaces, and removes quotes and backslashes as a shell does. It leaves out empty words.
func shellWords(text string) []string {
	words := []string{""}
	var quote rune
	escaped := false
	for _, c := range text {
		switch {
		case escaped:
			words[len(words)-1] += string(c)
			escaped = false
		case c == '\\' && quote != '\'':
			escaped = true
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote == 0 && unicode.IsSpace(c):
			words = append(words, "")
		default:
			words[len(words)-1] += string(c)
		}
	}
	return slices.DeleteFunc(words, func(word string) bool { return word == "" })
}
